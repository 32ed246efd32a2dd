/**
 * Fixes the seed so that property tests are deterministic. Override it with
 * `CORACLE_SEED=2 pnpm test`, as .ci/nightly does.
 */
import { configureGlobal } from 'fast-check'

configureGlobal({ seed: Number(process.env.CORACLE_SEED ?? 1) })
