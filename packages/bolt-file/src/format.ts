/** The bbolt file format, shared by the reader and the writer. Integers are little-endian. */
import { BoltFileError } from './error.ts'

/** Page header: `id` u64, `flags` u16, `count` u16, `overflow` u32. */
export const PAGE_HEADER_BYTES = 16
/** Size of a leaf or branch element. Keys and values are stored after the page's last element. */
export const ELEMENT_BYTES = 16
/** Bucket header: `root` u64 and `sequence` u64. If `root` is 0, an inline page follows. */
export const BUCKET_BYTES = 16
/** Size of the meta structure, including the checksum but not the page header. */
export const META_BYTES = 64

export const BRANCH_PAGE = 1
export const LEAF_PAGE = 2
export const META_PAGE = 4
export const FREE_LIST_PAGE = 16

/** Flag that marks a leaf element as a nested bucket. */
export const BUCKET_ELEMENT = 1
/** Maximum key length in bbolt. Empty keys are also invalid. */
export const MAX_KEY_BYTES = 32_768
/** Sentinel `count` for a large free list, whose real length is stored in its first element. */
export const MANY_FREE_PAGES = 0xff_ff

const MAGIC = 0xed_0c_da_ed
const VERSION = 2
const CHECKED_BYTES = META_BYTES - 8
/** Sentinel page id meaning that the file has no free list. */
const NO_PAGE = 0xffff_ffff_ffff_ffffn

export interface PageHeader {
  readonly id: number
  readonly flags: number
  readonly count: number
  /** Number of overflow pages that follow this page. */
  readonly overflow: number
}

export interface Meta {
  readonly pageSize: number
  /** Page id of the root bucket. */
  readonly root: number
  /** Page id of the free list, or null if the file has none. */
  readonly freeList: number | null
  /** The number of pages in use. The file may be longer. */
  readonly highWater: number
  readonly transactionId: number
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

export function writePageHeader(view: DataView, header: PageHeader): void {
  view.setBigUint64(0, BigInt(header.id), true)
  view.setUint16(8, header.flags, true)
  view.setUint16(10, header.count, true)
  view.setUint32(12, header.overflow, true)
}

export function readPageHeader(view: DataView): PageHeader {
  return {
    id: Number(view.getBigUint64(0, true)),
    flags: view.getUint16(8, true),
    count: view.getUint16(10, true),
    overflow: view.getUint32(12, true),
  }
}

export function writeMeta(bytes: Uint8Array, meta: Meta): void {
  const view = viewOf(bytes)
  view.setUint32(0, MAGIC, true)
  view.setUint32(4, VERSION, true)
  view.setUint32(8, meta.pageSize, true)
  view.setBigUint64(16, BigInt(meta.root), true)
  view.setBigUint64(32, meta.freeList === null ? NO_PAGE : BigInt(meta.freeList), true)
  view.setBigUint64(40, BigInt(meta.highWater), true)
  view.setBigUint64(48, BigInt(meta.transactionId), true)
  view.setBigUint64(CHECKED_BYTES, checksum(bytes.subarray(0, CHECKED_BYTES)), true)
}

/**
 * Parses the meta page read from file position `offset`. Returns null if the magic number or
 * checksum is invalid.
 */
export function readMeta(bytes: Uint8Array, offset: number): Meta | null {
  const view = viewOf(bytes)
  if (view.getUint32(0, true) !== MAGIC) return null
  if (view.getBigUint64(CHECKED_BYTES, true) !== checksum(bytes.subarray(0, CHECKED_BYTES)))
    return null
  const version = view.getUint32(4, true)
  if (version !== VERSION) throw new BoltFileError(`unsupported bbolt version ${version}`, offset)
  const freeList = view.getBigUint64(32, true)
  return {
    pageSize: view.getUint32(8, true),
    root: Number(view.getBigUint64(16, true)),
    freeList: freeList === NO_PAGE ? null : Number(freeList),
    highWater: Number(view.getBigUint64(40, true)),
    transactionId: Number(view.getBigUint64(48, true)),
  }
}

/** 64-bit FNV-1a hash. */
function checksum(bytes: Uint8Array): bigint {
  let hash = 0xcbf2_9ce4_8422_2325n
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100_0000_01b3n)
  return hash
}

/** Orders keys as bbolt does. */
export function compareKeys(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length)
  for (let at = 0; at < length; at++) {
    const difference = (a[at] as number) - (b[at] as number)
    if (difference !== 0) return difference
  }
  return a.length - b.length
}
