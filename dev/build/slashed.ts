/** The bundler names modules by their paths, which have backslashes on Windows. */
export function slashed(moduleId: string): string {
  return moduleId.replaceAll('\\', '/');
}
