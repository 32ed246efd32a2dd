import { patience } from '@coracle/tooling-vitest'
import { defineProject } from 'vitest/config'

export default defineProject({ test: { name: 'tooling-processes', ...patience } })
