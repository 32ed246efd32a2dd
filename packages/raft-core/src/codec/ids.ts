/** Lists of node ids, as used in records and messages. */
import type { NodeId } from '../types.ts'
import type { Reader, Writer } from './bytes.ts'

export function writeIds(writer: Writer, ids: readonly NodeId[]): void {
  writer.u32(ids.length)
  for (const id of ids) writer.shortString(id)
}

export function readIds(reader: Reader): readonly NodeId[] {
  const ids: NodeId[] = []
  for (let left = reader.count(1); left > 0; left--) ids.push(reader.shortString())
  return ids
}
