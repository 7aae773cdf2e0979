import { Transform } from 'node:stream';
import { MAX_MESSAGE_BYTES, type MessageFault, parseMessage, TOO_LARGE } from './message.ts';

/** How much of each end of a refused line is searched for its id. */
const END_BYTES = 200;
/** Matches `"id": 7` or `"id": "abc"`, and captures the value. */
const ID_FIELD = String.raw`"id"\s*:\s*(-?\d{1,15}|"[\w .:-]{0,100}")`;
/** Clients write the id before the parameters or last. Anywhere else, `id` may be an argument. */
const LEADING_ID = new RegExp(String.raw`^\s*\{[^{[]*?${ID_FIELD}\s*[,}]`);
const TRAILING_ID = new RegExp(String.raw`${ID_FIELD}\s*(?:,\s*"\w+"\s*:\s*"[^"]*"\s*)*\}\s*$`);

/**
 * Filters standard input: passes on the lines that are messages within the limits, and refuses the others. The SDK's own
 * reader ignores a line that isn't JSON, and closes the connection at one that is too long, so the client would wait for
 * ever.
 */
export function screenLines(refuse: (id: unknown, fault: MessageFault) => void): Transform {
  let pieces: Buffer[] = [];
  let size = 0;

  function add(piece: Buffer): void {
    pieces.push(piece);
    size += piece.length;
    if (size <= MAX_MESSAGE_BYTES) return;
    // The line is too long, so keep only its two ends, where its id may be.
    const all = Buffer.concat(pieces);
    pieces = [all.subarray(0, END_BYTES), all.subarray(END_BYTES).subarray(-END_BYTES)];
  }

  function endLine(): string {
    const line = Buffer.concat(pieces).toString();
    const fault = size > MAX_MESSAGE_BYTES ? TOO_LARGE : parseMessage(line).fault;
    pieces = [];
    size = 0;
    if (fault === undefined) return `${line}\n`;
    if (line.trim() !== '') refuse(findMessageId(line), fault);
    return '';
  }

  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      let passed = '';
      let from = 0;
      for (let end = chunk.indexOf('\n'); end !== -1; end = chunk.indexOf('\n', from)) {
        add(chunk.subarray(from, end));
        passed += endLine();
        from = end + 1;
      }
      add(chunk.subarray(from));
      done(undefined, passed === '' ? undefined : passed);
    },
  });
}

/** Finds the JSON-RPC id without parsing the line. Returns null if there is none, as an error response requires. */
function findMessageId(line: string): string | number | null {
  const match = LEADING_ID.exec(line.slice(0, END_BYTES)) ?? TRAILING_ID.exec(line.slice(-END_BYTES));
  const id = match?.[1];
  if (id === undefined) return null;
  return id.startsWith('"') ? id.slice(1, -1) : Number(id);
}
