/**
 * Sets a fixed random seed so that property tests are deterministic. To use another seed, run e.g.
 * `CORACLE_SEED=2 pnpm test`.
 */
import { configureGlobal } from 'fast-check'

configureGlobal({ seed: Number(process.env.CORACLE_SEED ?? 1) })
