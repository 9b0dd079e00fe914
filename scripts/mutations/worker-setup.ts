// A Vitest setup file that stores in each test's result its CPU time and the mutations that it has reached.
import { readFileSync } from 'node:fs'
import { afterEach, beforeAll, beforeEach, expect } from 'vitest'
import { resolveImportsDirectly } from './direct-imports.ts'
import { reached, reachedWhileLoading } from './switch.ts'

/** Reached in a `beforeAll`. Any later test of the file may depend on that code. */
const shared = new Set<number>()
let cpuAtStart = process.cpuUsage()

// A test file that replaces a module has a worker of its own.
const replacesModule = /\bvi\.(?:mock|doMock)\(/.test(readFileSync(expect.getState().testPath ?? '', 'utf8'))
if (!replacesModule) resolveImportsDirectly()

reached.clear() // The `afterAll` hooks of the worker's previous file do not concern this one.

beforeAll(() => {
  for (const mutation of reached) reachedWhileLoading.add(mutation)
})

beforeEach(() => {
  for (const mutation of reached) shared.add(mutation)
  cpuAtStart = process.cpuUsage()
})

afterEach(({ task }) => {
  const { user, system } = process.cpuUsage(cpuAtStart)
  const cpuMs = (user + system) / 1000
  Object.assign(task.meta, { cpuMs, reached: [...new Set([...reachedWhileLoading, ...shared, ...reached])] })
  reached.clear()
})
