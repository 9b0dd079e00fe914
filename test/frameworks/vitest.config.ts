import { resolve } from 'node:path'
import { defineConfig } from 'vitest/config'
import { NoSkipsReporter } from '../suite/no-skips-reporter.ts'

const WAIT_MS = 150_000
const root = resolve(import.meta.dirname, '../..')
const project = (name: string, include: string, exclude: string, groupOrder: number) => ({
  root,
  test: {
    name,
    include: [`test/frameworks/${include}/*.test.ts`],
    exclude: ['**/node_modules/**', `test/frameworks/${exclude}/**`],
    testTimeout: WAIT_MS,
    hookTimeout: WAIT_MS,
    sequence: { groupOrder },
  },
})

export default defineConfig({
  root,
  test: {
    globalSetup: [resolve(import.meta.dirname, 'setup.ts')],
    reporters: ['default', new NoSkipsReporter()],
    // They mostly wait.
    maxWorkers: 4,
    // A node dies when the others have finished.
    projects: [project('frameworks', '*', 'node-death', 0), project('node-death', 'node-death', 'none', 1)],
  },
})
