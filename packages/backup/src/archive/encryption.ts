/**
 * The storage format of encrypted files: magic bytes, a key ID and a salt, followed by AES-256-GCM
 * blocks.
 *
 * Each file has its own key, derived using the salt and the file name. Each block's nonce encodes
 * the block number and whether it is the last block, so decryption detects reordering and
 * truncation.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHmac,
  hkdfSync,
  type KeyObject,
  randomBytes,
} from 'node:crypto'
import { ByteReader, type Chunks, concat } from '../base/bytes.ts'
import { BackupError, damaged } from '../base/error.ts'

const SIGNATURE = Buffer.from('coracle encrypted 1\n')
const GZIP_SIGNATURE = Buffer.of(0x1f, 0x8b)
const CIPHER = 'aes-256-gcm'
const KEY_ID_BYTES = 8
const SALT_BYTES = 32
const TAG_BYTES = 16
/** Plaintext bytes per encrypted block. A file's last block is always shorter, and may be empty. */
const BLOCK_BYTES = 64 << 10

export async function* encrypt(
  name: string,
  chunks: Chunks,
  key: KeyObject,
): AsyncGenerator<Uint8Array> {
  await using reader = new ByteReader(chunks)
  const salt = randomBytes(SALT_BYTES)
  const fileKey = deriveKey(key, salt, name)
  yield Buffer.concat([SIGNATURE, toKeyId(key), salt])
  for (let number = 0, isLast = false; !isLast; number++) {
    const block = await reader.take(BLOCK_BYTES)
    isLast = block.length < BLOCK_BYTES
    const cipher = createCipheriv(CIPHER, fileKey, toNonce(number, isLast))
    yield Buffer.concat([cipher.update(block), cipher.final(), cipher.getAuthTag()])
  }
}

/**
 * Decrypts a file, or passes it through if encryption is disabled. When encryption is enabled,
 * unencrypted files are rejected, because anyone with write access to the archive could have forged
 * them.
 */
export async function* decrypt(
  name: string,
  chunks: Chunks,
  key: KeyObject | null,
): AsyncGenerator<Uint8Array> {
  await using reader = new ByteReader(chunks)
  const wrongKey = (problem: string): BackupError =>
    new BackupError('WRONG_KEY', `${name} ${problem}`)
  const head = await reader.take(SIGNATURE.length)
  if (head.subarray(0, GZIP_SIGNATURE.length).equals(GZIP_SIGNATURE)) {
    if (key !== null) throw wrongKey('is not encrypted, but a key file was specified')
    return yield* concat(head, reader.rest())
  }
  if (!head.equals(SIGNATURE)) throw damaged(name, 'is corrupt: its file signature is invalid')
  if (key === null) throw wrongKey('is encrypted: specify its key file')
  const keyId = await reader.take(KEY_ID_BYTES)
  if (keyId.length < KEY_ID_BYTES) throw damaged(name, 'is corrupt: it is truncated')
  if (!toKeyId(key).equals(keyId)) throw wrongKey('is encrypted with another key')
  const fileKey = deriveKey(key, await reader.take(SALT_BYTES), name)
  for (let number = 0, isLast = false; !isLast; number++) {
    const block = await reader.take(BLOCK_BYTES + TAG_BYTES)
    isLast = block.length < BLOCK_BYTES + TAG_BYTES
    yield openBlock(name, block, { fileKey, nonce: toNonce(number, isLast) })
  }
}

function openBlock(
  name: string,
  block: Buffer,
  { fileKey, nonce }: { readonly fileKey: Buffer; readonly nonce: Buffer },
): Buffer {
  try {
    const decipher = createDecipheriv(CIPHER, fileKey, nonce, { authTagLength: TAG_BYTES })
    decipher.setAuthTag(block.subarray(-TAG_BYTES))
    return Buffer.concat([decipher.update(block.subarray(0, -TAG_BYTES)), decipher.final()])
  } catch (cause) {
    throw damaged(name, 'is corrupt or was renamed: it fails authentication', cause)
  }
}

/**
 * Computes a short fingerprint of the key. Each file stores the fingerprint, so that using the
 * wrong key is not reported as file corruption.
 */
function toKeyId(key: KeyObject): Buffer {
  return createHmac('sha256', key).update('key id').digest().subarray(0, KEY_ID_BYTES)
}

function deriveKey(key: KeyObject, salt: Buffer, name: string): Buffer {
  return Buffer.from(hkdfSync('sha256', key, salt, name, 32))
}

function toNonce(number: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(12)
  nonce.writeUInt32BE(number, 7)
  nonce.writeUInt8(Number(isLast), 11)
  return nonce
}
