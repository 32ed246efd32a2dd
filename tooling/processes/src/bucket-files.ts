/**
 * Accesses a bucket's objects through the SeaweedFS file API, bypassing the fault-injecting proxy.
 */
export interface BucketFiles {
  /** The sorted paths of the entries in a directory. Paths are relative to the bucket. */
  list(directory: string): Promise<readonly string[]>
  /** Removes an object, or a directory with its contents. */
  remove(path: string): Promise<void>
  /** Truncates an object to half its size. */
  truncate(path: string): Promise<void>
}

export function bucketFiles(bucketUrl: string): BucketFiles {
  const send = async (path: string, init: RequestInit = {}): Promise<Buffer> => {
    const response = await fetch(`${bucketUrl}/${path}`, init)
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`)
    return Buffer.from(await response.arrayBuffer())
  }
  return {
    async list(directory) {
      const json = await send(`${directory}/?limit=100000`, {
        headers: { accept: 'application/json' },
      })
      const { Entries } = JSON.parse(String(json)) as { Entries: { FullPath: string }[] | null }
      const root = `${new URL(bucketUrl).pathname}/`
      return (Entries ?? []).map(({ FullPath }) => FullPath.slice(root.length)).sort()
    },
    async remove(path) {
      await send(`${path}?recursive=true`, { method: 'DELETE' })
    },
    async truncate(path) {
      const content = await send(path)
      await send(path, {
        method: 'PUT',
        body: new Uint8Array(content.subarray(0, content.length >> 1)),
      })
    },
  }
}
