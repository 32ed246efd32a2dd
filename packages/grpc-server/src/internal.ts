/**
 * Exports for the other Coracle packages. They can change in any minor release.
 *
 * @packageDocumentation
 */
export { findCommonName } from './identity.ts'
export { identifyCaller } from './stream/http-request.ts'
