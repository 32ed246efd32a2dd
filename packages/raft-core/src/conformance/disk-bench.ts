import type { TestFunction } from './check.ts'

/**
 * Options for suites that test a persistent component. `Disk` is its backing store, such as a
 * directory or an in-memory object.
 */
export interface DiskSuite<Disk, Part> {
  /** Registers a test. Compatible with `test` from Vitest, `node:test` and similar runners. */
  readonly test: TestFunction
  /** Creates an empty disk. Called once per test. */
  readonly createDisk: () => Disk | Promise<Disk>
  /**
   * Opens the component under test on the given disk. The suite never uses two instances on one
   * disk at the same time.
   */
  readonly open: (disk: Disk) => Part | Promise<Part>
  /** Deletes the disk. Called after each test, once the component under test has been disposed. */
  readonly removeDisk?: (disk: Disk) => void | Promise<void>
}

/** Test fixture for opening and reopening the component under test on the same disk. */
interface DiskBench<Part> {
  /** Opens the component, runs `body`, and disposes the component. */
  session<Value>(body: (part: Part) => Promise<Value>): Promise<Value>
  /** Opens the component under test. The caller must either dispose it or call `crash`. */
  open(): Promise<Part>
  crash(): Promise<void>
}

/** Registers a test with its own disk. */
export type DiskTest<Part> = (
  title: string,
  body: (bench: DiskBench<Part>) => Promise<void>,
) => void

export function diskTest<Disk, Part extends Partial<AsyncDisposable>>(
  suite: DiskSuite<Disk, Part>,
  crash: (disk: Disk) => void | Promise<void>,
): DiskTest<Part> {
  return (title, body) => {
    suite.test(title, async () => {
      const disk = await suite.createDisk()
      try {
        await body({
          async session(use) {
            const part = await suite.open(disk)
            try {
              return await use(part)
            } finally {
              await part[Symbol.asyncDispose]?.()
            }
          },
          open: async () => suite.open(disk),
          crash: async () => crash(disk),
        })
      } finally {
        await suite.removeDisk?.(disk)
      }
    })
  }
}

/** Suppresses the unhandled rejection of a promise that the test will not await. */
export function abandon(work: Promise<unknown> | undefined): void {
  work?.catch(() => {})
}
