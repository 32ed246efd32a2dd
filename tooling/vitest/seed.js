/**
 * Gives property tests the same inputs in every run, so that a change fails only for what it has
 * changed. `CORACLE_SEED=2 pnpm test` tries other inputs, as .ci/nightly does.
 */
import { configureGlobal } from 'fast-check'

configureGlobal({ seed: Number(process.env.CORACLE_SEED ?? 1) })
