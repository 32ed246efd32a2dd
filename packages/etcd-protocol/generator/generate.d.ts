/** Returns the package-relative path and the content of each generated source file. */
export function generate(): Promise<[path: string, content: string][]>
