/** Returns the path, relative to the package, and the content of each generated source file. */
export function generate(): Promise<[path: string, content: string][]>
