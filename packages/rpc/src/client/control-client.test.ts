import { afterEach, expect, test } from 'vitest'
import { openNode, type TestNode } from '../../test-support/endpoints.ts'
import type { ControlHandler, ControlRequest, Json } from '../control/control-handler.ts'
import { executeControl } from './control-client.ts'

const opened: TestNode[] = []

async function nodeWith(execute: ControlHandler['execute']): Promise<TestNode> {
  const node = await openNode('a', { handler: { execute } })
  opened.push(node)
  return node
}

afterEach(async () => {
  await Promise.all(opened.splice(0).map(({ endpoint }) => endpoint.close()))
})

function run(
  node: TestNode,
  request: Partial<ControlRequest> = {},
  options: { cookie?: string; timeoutMs?: number; nodeName?: string } = {},
) {
  const rows: Json[] = []
  const result = executeControl({
    address: { host: '127.0.0.1', port: node.endpoint.port, expectedName: options.nodeName },
    cookie: Buffer.from(options.cookie ?? 'SECRETCOOKIE'),
    clientName: 'ctl-1@here',
    request: { command: 'list_queues', arguments: [], options: {}, ...request },
    timeoutMs: options.timeoutMs ?? 5000,
    onRow: (row) => rows.push(row),
  })
  return result.then((value) => ({ result: value, rows }))
}

test('a command brings its rows in order and then its value', async () => {
  const node = await nodeWith(async (_request, emitRow) => {
    for (let i = 0; i < 1000; i++) emitRow({ name: `q${i}`, messages: i })
    return { kind: 'ok', value: ['done', null] }
  })
  const { result, rows } = await run(node)
  expect(result).toEqual({ ok: true, value: ['done', null] })
  expect(rows).toHaveLength(1000)
  expect(rows[999]).toEqual({ name: 'q999', messages: 999 })
})

test('a list of 500,000 rows arrives in full, even if the node emits it faster than ctl reads', async () => {
  const node = await nodeWith(async (_request, emitRow) => {
    for (let i = 0; i < 500_000; i++) emitRow({ name: `a-queue-with-a-name-of-the-usual-length-${i}`, messages: i })
    return { kind: 'ok' }
  })
  const { result, rows } = await run(node, {}, { timeoutMs: 120_000 })
  expect([result.ok, rows.length]).toEqual([true, 500_000])
}, 150_000)

test('another node than the one that was named is asked nothing', async () => {
  let asked = 0
  const node = await nodeWith(async () => {
    asked += 1
    return { kind: 'ok' }
  })
  for (const nodeName of ['hare@a', 'hare@', 'rabbit@b']) {
    expect((await run(node, {}, { nodeName })).result).toMatchObject({ error: { reason: 'otherNode' } })
  }
  expect(asked).toBe(0)
  for (const nodeName of ['rabbit@a', 'rabbit@']) expect((await run(node, {}, { nodeName })).result.ok).toBe(true)
})

test('a request arrives as it was made', async () => {
  const seen: ControlRequest[] = []
  const node = await nodeWith(async (request) => {
    seen.push(request)
    return { kind: 'ok' }
  })
  const full: ControlRequest = {
    command: 'set_permissions',
    vhost: '',
    arguments: ['u', '.*', ''],
    options: { timeout: 3, silent: true, formatter: 'json' },
    columns: [],
  }
  const bare: ControlRequest = { command: 'status', arguments: [], options: {} }
  expect((await run(node, full)).result).toEqual({ ok: true, value: undefined })
  await run(node, bare)
  expect(seen[0]).toEqual(full)
  expect(seen[1]).toEqual(bare)
})

test('commands are answered also while the application is stopped', async () => {
  const node = await nodeWith(async () => ({ kind: 'ok', value: 'stopped' }))
  node.endpoint.control.listener = undefined
  expect((await run(node)).result).toEqual({ ok: true, value: 'stopped' })
})

test('a failed command carries its exit code and text', async () => {
  const node = await nodeWith(async () => ({ kind: 'error', exitCode: 65, text: 'Error: no' }))
  expect((await run(node)).result).toEqual({
    ok: false,
    error: { kind: 'commandFailed', exitCode: 65, text: 'Error: no' },
  })
})

test('a command that throws is an internal error, not a lost connection', async () => {
  const node = await nodeWith(async () => {
    throw new Error('bug')
  })
  expect((await run(node)).result).toMatchObject({ ok: false, error: { kind: 'commandFailed', exitCode: 70 } })
})

test('a wrong cookie is told as such, with the address', async () => {
  const node = await nodeWith(async () => ({ kind: 'ok' }))
  expect((await run(node, {}, { cookie: 'OTHER' })).result).toMatchObject({
    ok: false,
    error: { kind: 'cookieMismatch', host: '127.0.0.1', port: node.endpoint.port },
  })
  expect(node.log.count('connection from node ctl-1@here rejected: cookie mismatch')).toBe(1)
})

test('a node that does not listen is unreachable, and refused is the reason', async () => {
  const node = await nodeWith(async () => ({ kind: 'ok' }))
  const { port } = node.endpoint
  await node.endpoint.close()
  const address = { host: '127.0.0.1', port }
  const result = await executeControl({
    address,
    cookie: Buffer.from('SECRETCOOKIE'),
    clientName: 'ctl',
    request: { command: 'status', arguments: [], options: {} },
    timeoutMs: 5000,
    onRow: () => {},
  })
  expect(result).toMatchObject({ ok: false, error: { kind: 'unreachable', ...address, reason: 'refused' } })
})

test('a command that takes too long ends in a timeout', async () => {
  const node = await nodeWith(() => new Promise(() => {}))
  expect((await run(node, {}, { timeoutMs: 200 })).result).toEqual({
    ok: false,
    error: { kind: 'timeout', timeoutMs: 200 },
  })
})

test('a limit of months is none that has passed', async () => {
  const node = await nodeWith(async () => ({ kind: 'ok', value: 'done' }))
  expect((await run(node, {}, { timeoutMs: 9_999_999_000 })).result).toEqual({ ok: true, value: 'done' })
})

test('a node that goes away during a command is a lost connection', async () => {
  const node = await nodeWith(() => {
    setTimeout(() => void node.endpoint.close(), 20)
    return new Promise(() => {})
  })
  expect((await run(node)).result).toMatchObject({ ok: false, error: { kind: 'connectionLost' } })
})

test.each(['row', 'value'])('a %s that cannot be encoded ends the command, not the node', async (part) => {
  const circular: Json[] = []
  circular.push(circular)
  const node = await nodeWith(async ({ command }, emitRow) => {
    if (command === 'ping') return { kind: 'ok', value: 'pong' }
    if (part === 'row') emitRow(circular)
    return { kind: 'ok', value: part === 'row' ? null : circular }
  })
  expect((await run(node)).result.ok).toBe(false)
  expect((await run(node, { command: 'ping' })).result).toEqual({ ok: true, value: 'pong' })
})

test.each([
  ['checked:change_password', []],
  ['change_password', ['alice', 'secret']],
])('a node that reports no release receives %s with the arguments %j', async (command, expected) => {
  const node = await nodeWith(async (request) => ({ kind: 'ok', value: request.arguments }))

  const { result } = await run(node, { command, arguments: ['alice', 'secret'] })
  expect(result).toEqual({ ok: true, value: expected })
})
