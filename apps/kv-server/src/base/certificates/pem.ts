/** Parses PEM (RFC 7468) and DER files. */
import { type PemBlock, readPem } from '@coracle/cluster/internal'

export interface Block extends Pick<PemBlock, 'der' | 'isEncrypted' | 'line'> {
  /** The PEM label, such as `CERTIFICATE`. Null for DER input. */
  readonly label: string | null
  /** The block in PEM. Absent for DER input. */
  readonly text?: string
}

/** Parses a PEM or DER file into blocks. Returns an empty array for any other format. Throws like `readPem`. */
export function blocksIn(bytes: Uint8Array): readonly Block[] {
  return isDer(bytes) ? [{ label: null, der: bytes, isEncrypted: false, line: 1 }] : readPem(bytes)
}

/** Whether the input is exactly one DER sequence (X.690). */
function isDer(bytes: Uint8Array): boolean {
  const [tag, first = 0] = bytes
  if (tag !== 0x30) return false
  const head = first < 0x80 ? 2 : first - 0x80 + 2
  const length =
    first < 0x80 ? first : bytes.subarray(2, head).reduce((sum, byte) => sum * 0x100 + byte, 0)
  return head + length === bytes.length
}
