/** Validation through the Standard Schema interface (standardschema.dev). */
import { formatPath } from '../format/json.ts'

/** A schema from Zod, Valibot, ArkType or any other Standard Schema library. */
export interface Schema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1
    readonly validate: (value: unknown) => unknown
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

interface ValidationResult {
  readonly value?: unknown
  readonly issues?: readonly {
    readonly message: string
    readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[]
  }[]
}

/**
 * Creates a type-only schema that performs no runtime validation.
 *
 * @example
 * table({ key: typed<number>(), schema: typed<Order>(), indexes: { byBuyer: { on: ['buyer'] } } })
 */
export function typed<Type>(): Schema<Type> {
  return { '~standard': { version: 1, validate: (value) => ({ value }) } }
}

export function checkSchema(name: string, schema: Schema | undefined): void {
  if (schema !== undefined && typeof schema?.['~standard']?.validate !== 'function')
    throw new TypeError(
      `${name} must be a Standard Schema, such as a Zod, Valibot or ArkType schema`,
    )
}

/**
 * Returns the schema's output. On failure, throws a TypeError that describes the first issue and
 * lists all issues in `cause`.
 */
export function validate(subject: string, schema: Schema | undefined, input: unknown): unknown {
  if (schema === undefined) return input
  const result = schema['~standard'].validate(input) as ValidationResult | Promise<ValidationResult>
  if ('then' in result) {
    // Suppress an unhandled rejection. The TypeError below is reported instead.
    result.catch(() => {})
    throw new TypeError(`the schema of ${subject} must validate synchronously`)
  }
  if (result.issues === undefined) return result.value
  const { path = [], message } = result.issues[0] ?? {}
  const steps = Array.from(path, (step) => (typeof step === 'object' ? step.key : step))
  throw new TypeError(`${subject}${formatPath(steps)} is invalid: ${message}`, {
    cause: result.issues,
  })
}
