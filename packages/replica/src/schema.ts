/** Validates command arguments with any Standard Schema library (https://standardschema.dev). */
import { isObject, stepToProperty } from './codec/children.ts'

/** The subset of Standard Schema v1 that replicas use. */
export interface Schema<Output = unknown> {
  readonly '~standard': {
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>
  }
}

export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | {
      readonly issues: readonly {
        readonly message: string
        readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
      }[]
    }

export function isSchema(value: unknown): value is Schema {
  return typeof (value as Partial<Schema> | null)?.['~standard']?.validate === 'function'
}

/**
 * Validates the argument and passes the parsed value to the `use` callback. Runs synchronously
 * unless the schema is async. Invalid input causes a TypeError that includes the schema's `issues`.
 */
export function parseInput(
  schema: Schema,
  { argument, root }: { readonly argument: unknown; readonly root: string },
  use: (input: unknown) => Promise<unknown>,
): Promise<unknown> {
  const decide = (result: SchemaResult<unknown>): Promise<unknown> => {
    if (!result.issues) return use(result.value)
    const { path = [], message = 'the schema reported no details' } = result.issues[0] ?? {}
    const steps = path.map((step) => stepToProperty(String(isObject(step) ? step.key : step)))
    const error = new TypeError(`${root}${steps.join('')} is invalid: ${message}`)
    throw Object.assign(error, { issues: result.issues })
  }
  const result = schema['~standard'].validate(argument)
  return 'then' in result ? result.then(decide) : decide(result)
}
