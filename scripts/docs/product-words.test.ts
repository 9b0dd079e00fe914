import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { brokenLinks, linksOutOfManual, unlistedPages } from './links.ts'
import {
  configProblems,
  ctlProblem,
  isApiPath,
  isConfigKey,
  isLogText,
  isPolicyKey,
  isQueueArgument,
} from './product-words.ts'

test('names of the product are known, and similar names are not', () => {
  expect([isConfigKey('net_ticktime'), isConfigKey('net_ticktimes')]).toEqual([true, false])
  expect([isQueueArgument('x-message-ttl'), isQueueArgument('x-mesage-ttl')]).toEqual([true, false])
  expect([isPolicyKey('max-length'), isPolicyKey('max-lenght')]).toEqual([true, false])
  expect([isApiPath('/queues/%2F/orders'), isApiPath('/queue/%2F/orders')]).toEqual([true, false])
  expect([isLogText('application started'), isLogText('application begun')]).toEqual([true, false])
  expect([isApiPath('/queues/%2F/'), isApiPath('/queue/%2F/')]).toEqual([true, false])
})

test('a command of ctl may lack its arguments, but no command or option is made up', () => {
  expect(ctlProblem(['transfer_leader'])).toBeUndefined()
  expect(ctlProblem(['list_queue', 'name'])).toContain('list_queue')
  expect(ctlProblem(['drain', '--now'])).toContain('--now')
  expect(ctlProblem(['set_policy', 'a', '.*', '{"ha-mod":"all"}'])).toContain('no policy')
})

test('a line of a configuration file is read as a node reads it', () => {
  expect(configProblems(['heartbeat = 30'])).toEqual([])
  expect(configProblems(['heartbeat = often'])).toHaveLength(1)
})

test('a link leads to a file, and to a heading in it', () => {
  expect(brokenLinks(import.meta.filename, '[a](../../README.md), [b](https://example.org/x)')).toEqual([])
  expect(brokenLinks(import.meta.filename, '[a](../../READ.md)')).toEqual(['../../READ.md: there is no such file'])
  expect(brokenLinks(import.meta.filename, '[a](../../README.md#nowhere)')).toHaveLength(1)
})

test.each([
  ['packages/docs/limits.md', '../server/README.md#second-clusters-and-rejoining', 1],
  ['packages/docs/limits.md', '../decisions/0056-one-scheduler.md', 1],
  ['packages/docs/limits.md', '../../deploy/', 1],
  ['packages/docs/limits.md', '../../scripts/bench/README.md', 1],
  ['packages/config/CONFIG.md', 'README.md', 1],
  ['README.md', 'packages/decisions/', 1],
  ['packages/docs/limits.md', '../config/CONFIG.md#unsupported-settings', 0],
  ['packages/docs/limits.md', '../../README.md#performance', 0],
  ['packages/docs/limits.md', '../../deploy/haproxy.cfg', 0],
  ['packages/development/contributing.md', '../sim/README.md', 0],
])('a link from %s to %s sends an operator out of the manual %i times', (page, target, count) => {
  expect(linksOutOfManual(join(import.meta.dirname, '../..', page), `[a](${target})`)).toHaveLength(count)
})

test('an index must link to every page in its folder', () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-index-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const name of ['linked.md', 'by-heading.md', 'only-named.md', 'elsewhere.md', 'picture.png'])
    writeFileSync(join(folder, name), '')
  const index = join(folder, 'README.md')
  writeFileSync(index, '[a](linked.md), [b](by-heading.md#part), only-named.md, [c](../elsewhere.md)')
  expect(unlistedPages(index)).toEqual(['elsewhere.md', 'only-named.md'])
})
