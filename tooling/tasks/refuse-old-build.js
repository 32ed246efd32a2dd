/** Runs before each test file, and fails it if fresh-builds.js could not build. */
import { inject } from 'vitest'

if (!inject('isBuilt')) throw new Error('the build has failed, and its output is above')
