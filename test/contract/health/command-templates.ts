/** Finds every `command` in a source file, so that branches which no case reaches are judged too. */
import { parseAst } from 'rolldown/parseAst';

type Node = Readonly<Record<string, unknown>>;

/** Stands for a value that is only known at run time. As a program or subcommand, it fits nothing. */
const VALUE = 'x';

/** Returns each command that the source can suggest, with `x` for its values. One that can't be worked out is just `x`. */
export function commandsIn(source: string): readonly string[] {
  const all = within(parseAst(source, { lang: 'ts' }));
  const named = (node: unknown, name: unknown): boolean => isNode(node) && node['name'] === name;

  function textsOf(node: unknown): readonly string[] {
    if (!isNode(node) || named(node, 'undefined')) return [];
    if (node['type'] === 'Literal') return [String(node['value'])];
    if (node['type'] === 'Identifier' && /^[A-Z_]+$/.test(String(node['name']))) {
      const constant = all.find((each) => each['type'] === 'VariableDeclarator' && named(each['id'], node['name']));
      return constant === undefined ? [VALUE] : textsOf(constant['init']);
    }
    if (node['type'] === 'TemplateElement' && isNode(node['value'])) return [String(node['value']['cooked'])];
    if (node['type'] === 'ConditionalExpression') return [node['consequent'], node['alternate']].flatMap(textsOf);
    if (node['type'] === 'TemplateLiteral') {
      const values = listOf(node['expressions']);
      const parts = listOf(node['quasis']).flatMap((text, index) => [text, ...values.slice(index, index + 1)]);
      return joined(parts, '');
    }
    if (node['type'] !== 'CallExpression' || !isNode(node['callee'])) return [VALUE];
    const { name } = node['callee'];
    if (name === 'overSsh') return joined(listOf(node['arguments']), ' ').map((words) => `ssh ${words}`);
    const helper = all.find((each) => each['type'] === 'FunctionDeclaration' && named(each['id'], name));
    if (helper === undefined) return [VALUE];
    return within(helper).flatMap((each) => (each['type'] === 'ReturnStatement' ? textsOf(each['argument']) : []));
  }

  function joined([first, ...rest]: readonly Node[], separator: string): readonly string[] {
    if (rest.length === 0) return textsOf(first);
    return textsOf(first).flatMap((head) => joined(rest, separator).map((tail) => `${head}${separator}${tail}`));
  }

  const given = all.flatMap((node) => {
    // `{ command }` only passes on what was given that name elsewhere.
    if (node['type'] === 'Property' && named(node['key'], 'command') && node['shorthand'] !== true) return [node['value']];
    if (named(node['left'], 'command')) return [node['right']];
    return node['type'] === 'VariableDeclarator' && named(node['id'], 'command') ? [node['init']] : [];
  });
  return given.flatMap(textsOf);
}

function isNode(value: unknown): value is Node {
  return typeof value === 'object' && value !== null;
}

function listOf(value: unknown): readonly Node[] {
  return Array.isArray(value) ? value.filter(isNode) : [];
}

function within(value: unknown): readonly Node[] {
  return isNode(value) ? [value, ...Object.values(value).flatMap(within)] : [];
}
