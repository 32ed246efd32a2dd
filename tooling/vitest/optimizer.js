/**
 * Makes Node 20 wait longer before it optimizes a function. Most tests finish too soon to repay the
 * compilation. Later versions have a cheaper compiler tier, and lack this flag.
 */
import { setFlagsFromString } from 'node:v8'

export function delayOptimization() {
  if (process.versions.node.startsWith('20.')) setFlagsFromString('--interrupt-budget=500000')
}
