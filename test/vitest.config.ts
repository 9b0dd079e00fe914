import { resolve } from 'node:path'
import { defineConfig, type TestProjectConfiguration } from 'vitest/config'

const root = resolve(import.meta.dirname, '..')
/** Real processes that take minutes: `npm run slow-tests`. */
const SLOW = [
  ...['docs', 'partition', 'jepsen', 'chaos', 'recovery', 'rabbitmq-links', 'migrate', 'commands'],
  ...['changed', 'slow-peer', 'federation', 'start', 'formation', 'maintenance', 'salvage', 'sides', 'resend'],
].map((name) => `test/cluster/${name}.test.ts`)

const FAST_PROJECTS = [
  project('unit', ['packages/*/src/**/*.test.ts', 'scripts/**/*.test.ts'], 30_000),
  project('sim', ['test/sim/**/*.test.ts'], 120_000),
  project('conformance', ['test/conformance/**/*.test.ts'], 60_000),
  project('cluster', ['test/cluster/**/*.test.ts'], 180_000, SLOW),
]
const SLOW_PROJECTS = [
  project('browser', ['test/browser/**/*.test.ts'], 180_000),
  project('slow-cluster', SLOW, 180_000),
]

/** `WARREN_TESTS` selects the suite: `slow`, `all`, or the fast tests when it is unset. */
const suite = process.env['WARREN_TESTS']

export default defineConfig({
  root,
  test: {
    maxWorkers: 2,
    projects: [...(suite === 'slow' ? [] : FAST_PROJECTS), ...(suite === undefined ? [] : SLOW_PROJECTS)],
  },
})

function project(
  name: string,
  include: readonly string[],
  timeoutMs: number,
  exclude: readonly string[] = [],
): TestProjectConfiguration {
  return {
    root,
    test: {
      name,
      include: [...include],
      exclude: [...exclude, '**/node_modules/**'],
      environment: 'node' as const,
      testTimeout: timeoutMs,
      hookTimeout: timeoutMs,
      setupFiles: name === 'unit' ? ['test/property-seed.ts'] : [],
    },
  }
}
