/** Detects imported data that the table's schema strips or transforms. */
import type { Store } from '../commit/store.ts'
import { isPlainObject } from '../format/json.ts'

/**
 * Maximum number of warnings per import. Without a limit, there could be one for every distinct
 * field name in the input.
 */
const MAX_WARNINGS = 100

export class SchemaCheck {
  readonly #store: Store
  readonly #table: string
  /**
   * Whether the input is in the `exportRows` format. Exported rows have already been transformed by
   * the schema.
   */
  readonly #isExport: boolean
  readonly #warnings = new Set<string>()

  constructor(store: Store, table: string, { isExport }: { readonly isExport: boolean }) {
    this.#store = store
    this.#table = table
    this.#isExport = isExport
  }

  /**
   * Checks whether the schema dropped or changed an imported field. If so, throws a TypeError in
   * strict mode, and otherwise warns once per field.
   */
  compare(input: unknown, output: unknown, path: string = this.#table): void {
    if (input === output || input === undefined) return
    if (output === undefined) {
      if (input !== null)
        this.#rejectOrWarn(
          `the schema drops the imported field ${path}: add the field to the schema, or rename or omit it in convert`,
        )
    } else if (isPlainObject(input) && isPlainObject(output)) {
      for (const [field, value] of Object.entries(input))
        this.compare(
          value,
          Object.hasOwn(output, field) ? output[field] : undefined,
          `${path}.${field}`,
        )
    } else if (Array.isArray(input) && Array.isArray(output) && input.length === output.length) {
      input.forEach((item, at) => this.compare(item, output[at], path))
    } else if (this.#isExport)
      this.#rejectOrWarn(
        `the schema changes the imported value of ${path}, so an exported row is transformed twice: ` +
          'import through a database that declares the table without a schema, or pass convert: ({ key, value }) => ({ key, value }) if the change is intended',
      )
  }

  /**
   * Throws in strict mode, and otherwise reports each warning once per import. `store.warn` is not
   * used, because it reports each warning only once per database.
   */
  #rejectOrWarn(message: string): void {
    if (this.#store.strict) throw new TypeError(message)
    if (this.#warnings.has(message) || this.#warnings.size === MAX_WARNINGS) return
    this.#warnings.add(message)
    this.#store.report(message)
  }
}
