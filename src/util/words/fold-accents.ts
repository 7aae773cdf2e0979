/** Returns the text in lower case and without accents, so that `buro` finds `Büro`. */
export function foldAccents(text: string): string {
  return text
    .normalize('NFD')
    .replace(/\p{Mn}/gu, '')
    .toLowerCase();
}
