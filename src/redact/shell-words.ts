/** Matches one word as a shell would read it. Quoted text is part of its word, so it never looks like an option. */
export const SHELL_WORD = /(?:[^\s"'\\]|\\.|"(?:[^"\\]|\\.)*"?|'[^']*'?)+/gs;

/** The source of a pattern for the rest of an argument: up to its closing quote if it began with one, otherwise up to a space. */
export const REST_OF_ARGUMENT = String.raw`(?<=[ =%]'[^\s']{0,128})[^'\n]{1,256}(?=')|(?<=[ =%]"[^\s"]{0,128})[^"\n]{1,256}(?=")|[^\s"']+`;
