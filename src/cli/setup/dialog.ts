import * as clack from '@clack/prompts';

/** An option in a multiple-choice prompt. */
interface Choice<T extends string> {
  readonly value: T;
  readonly label: string;
  readonly hint?: string;
}

/** Interactive terminal prompts. Any prompt may throw {@link Cancelled}. */
export interface Dialog {
  intro(title: string): void;
  outro(text: string): void;
  info(text: string): void;
  success(text: string): void;
  warn(text: string): void;
  error(text: string): void;
  /** Prints a block of lines verbatim. */
  show(title: string, lines: readonly string[]): void;
  text(question: TextQuestion): Promise<string>;
  /** Prompts for a secret without echoing it. `fault` validates it, as in {@link TextQuestion}. */
  secret(message: string, fault: (text: string) => string | undefined): Promise<string>;
  choose<T extends string>(message: string, choices: readonly Choice<T>[], preselected?: T): Promise<T>;
  confirm(message: string, defaultAnswer?: boolean): Promise<boolean>;
}

interface TextQuestion {
  readonly message: string;
  /** Pre-filled, editable text. */
  readonly initial?: string;
  readonly placeholder?: string;
  /** Validates the input: returns an error message, or undefined if it is valid. */
  readonly fault: (text: string) => string | undefined;
}

/** The user cancelled (Ctrl-C, Esc), or the input has ended. */
export class Cancelled extends Error {
  override readonly name = 'Cancelled';
}

/** The user chose to leave out an optional step. */
export class Skipped extends Error {
  override readonly name = 'Skipped';
}

/** The choice that leads to {@link Skipped}. */
export const SKIP = { value: 'skip', label: 'Skip this step' } as const;

/** Asks about an extra, once the rest of the setup is done. Ctrl-C counts as no. */
export function confirmOrDecline(ui: Dialog, question: string, defaultAnswer: boolean): Promise<boolean> {
  return ui.confirm(question, defaultAnswer).catch((thrown: unknown) => {
    if (!(thrown instanceof Cancelled)) throw thrown;
    return false;
  });
}

export function terminalDialog(): Dialog {
  return {
    intro: (title) => clack.intro(title),
    outro: (text) => clack.outro(text),
    info: (text) => clack.log.info(text),
    success: (text) => clack.log.success(text),
    warn: (text) => clack.log.warn(text),
    error: (text) => clack.log.error(text),
    // Omit the vertical line and box that clack draws around messages, so that commands can be copied cleanly.
    show: (title, lines) => clack.log.message([title, ...lines.map((line) => `  ${line}`)].join('\n'), { withGuide: false }),
    text: async ({ message, initial, placeholder, fault }) => {
      const typed = await ask((signal) =>
        clack.text({
          message,
          signal,
          validate: (text) => fault((text ?? '').trim()),
          ...(initial === undefined ? {} : { initialValue: initial }),
          ...(placeholder === undefined ? {} : { placeholder }),
        }),
      );
      return typed.trim();
    },
    secret: async (message, fault) => {
      const typed = await ask((signal) =>
        clack.password({ message, signal, mask: '', clearOnError: true, validate: (text) => fault((text ?? '').trim()) }),
      );
      return typed.trim();
    },
    choose: async (message, choices, preselected) => {
      const options: { value: string; label: string; hint?: string }[] = [...choices];
      const initialValue: string | undefined = preselected;
      const chosenValue = await ask((signal) =>
        clack.select({ message, signal, options, ...(initialValue === undefined ? {} : { initialValue }) }),
      );
      const choice = choices.find(({ value }) => value === chosenValue);
      if (choice === undefined) throw new Error('a choice that was not offered');
      return choice.value;
    },
    confirm: (message, defaultAnswer = true) => ask((signal) => clack.confirm({ message, signal, initialValue: defaultAnswer })),
  };
}

/** Runs a prompt of the clack library, and throws {@link Cancelled} if it gets no answer. */
async function ask<T>(prompt: (signal: AbortSignal) => Promise<T | symbol>): Promise<Exclude<T, symbol>> {
  const controller = new AbortController();
  const cancel = (): void => controller.abort();
  // At the end of the input (Ctrl-D), clack stops reading but never returns.
  process.once('beforeExit', cancel);
  const answer = await prompt(controller.signal);
  process.off('beforeExit', cancel);
  if (clack.isCancel(answer) || typeof answer === 'symbol') throw new Cancelled('cancelled');
  // Safe after the check above. The cast is needed because the compiler can't narrow a type parameter.
  return answer as Exclude<T, symbol>;
}
