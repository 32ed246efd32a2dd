/** Storage flags: data directory, snapshots, quota and compaction. */
import { type FlagsFor, onOff, oneOf, quota, text, integer } from './kinds.ts'

export interface StorageSettings {
  /** Defaults to `<name>.coracle` if empty. */
  readonly 'data-dir': string
  readonly 'snapshot-count': number
  readonly 'snapshot-catchup-entries': number
  readonly 'quota-backend-bytes': number
  readonly 'auto-compaction-mode': 'periodic' | 'revision'
  /**
   * How much history to retain: a duration, a number of hours or a number of revisions. Empty if
   * not set.
   */
  readonly 'auto-compaction-retention': string
  readonly storage: 'file' | 'level'
  readonly 'unsafe-no-fsync': boolean
}

export const STORAGE_FLAGS: FlagsFor<StorageSettings> = {
  'data-dir': text('path', '', 'path to the data directory (default: <name>.coracle)'),
  'snapshot-count': integer(
    'entries',
    0,
    { least: 0 },
    'number of applied entries that triggers a snapshot (0: when the log is twice the size of the last snapshot)',
  ),
  'snapshot-catchup-entries': integer(
    'entries',
    5_000,
    { least: 0 },
    'number of log entries to retain after a snapshot for slow followers',
  ),
  'quota-backend-bytes': quota(
    0,
    'data size that raises the NOSPACE alarm (0: 2 GiB, -1: no quota)',
  ),
  'auto-compaction-mode': oneOf(
    ['periodic', 'revision'],
    'periodic',
    'whether history is retained by time or by revision count',
  ),
  'auto-compaction-retention': text(
    'retention',
    '',
    'history to retain: a duration, or a number of hours or revisions; 0 disables auto-compaction (default: 1h, but all after a move from etcd; 0: all)',
  ),
  storage: oneOf(
    ['file', 'level'],
    'file',
    'storage engine for a new data directory: log files or LevelDB',
  ),
  'unsafe-no-fsync': onOff(false, 'disable fsync; a power loss may lose data'),
}
