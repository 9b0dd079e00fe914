import type { ControlRequest } from '@warren/rpc'
import { beforeEach, expect, test, vi } from 'vitest'
import { foundCluster } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

let node: FakeNode
beforeEach(() => {
  node = new FakeNode()
  foundCluster(node)
})
const reply = async (command: string, args: readonly string[] = [], extra: Partial<ControlRequest> = {}) =>
  (await run(node, command, args, extra)).reply
const DONE = { kind: 'ok' }

test('limits of a vhost are set, listed and cleared', async () => {
  expect(await reply('set_vhost_limits', ['{"max-queues":5}'])).toEqual(DONE)
  expect(await reply('list_vhost_limits')).toEqual({ kind: 'ok', value: { limits: { 'max-queues': 5 } } })
  expect(await reply('list_vhost_limits', [], { options: { global: true } })).toEqual({
    kind: 'ok',
    value: { rows: [{ vhost: '/', limits: { 'max-queues': 5 } }] },
  })
  expect(await reply('clear_vhost_limits')).toEqual(DONE)
  expect(await reply('list_vhost_limits')).toEqual({ kind: 'ok', value: { limits: {} } })
})

test('limits that have just been set through another node are cleared', async () => {
  vi.spyOn(node.running, 'barrier').mockImplementationOnce(async () => {
    await reply('set_vhost_limits', ['{"max-queues":5}'])
    return { ok: true, value: undefined }
  })
  expect(await reply('clear_vhost_limits')).toEqual(DONE)
  expect(await reply('clear_vhost_limits')).toMatchObject({ exitCode: 69 })
})

test('a user keeps the limits that set_user_limits omits, and a vhost does not', async () => {
  for (const limits of ['{"max-connections":5}', '{"max-length-bytes":6}']) {
    await reply('set_user_limits', ['guest', limits])
    await reply('set_vhost_limits', [limits])
  }
  const ofUser = await reply('list_user_limits', [], { options: { user: 'guest' } })
  expect(ofUser.value.limits).toEqual({ 'max-connections': 5, 'max-length-bytes': 6 })
  expect((await reply('list_vhost_limits')).value.limits).toEqual({ 'max-length-bytes': 6 })
})

test('limits of a user are cleared one by one, or all', async () => {
  await reply('set_user_limits', ['guest', '{"max-connections":5,"max-channels":6}'])
  await reply('clear_user_limits', ['guest', 'max-channels'])
  const listed = () => reply('list_user_limits', [], { options: { user: 'guest' } })
  expect(await listed()).toEqual({ kind: 'ok', value: { limits: { 'max-connections': 5 } } })
  await reply('clear_user_limits', ['guest', 'all'])
  expect(await listed()).toEqual({ kind: 'ok', value: { limits: {} } })
})

test.each([
  ['set_vhost_limits', ['{"huh":100}'], 'Validation failed\n\nUnrecognised terms [{<<"huh">>,100}] in limits\n'],
  [
    'set_vhost_limits',
    ['{"max-queues":"x"}'],
    'Validation failed\n\nmax-queues should be a number, actually was <<"x">>\n',
  ],
  ['set_vhost_limits', ['zz'], 'JSON decoding error. Reason: badarg'],
  ['set_user_limits', ['nobody', '{}'], '{:no_such_user, "nobody"}'],
  ['set_parameter', ['zz', 'p', '1'], 'Validation failed\n\ncomponent zz not found\n'],
  ['clear_parameter', ['zz', 'p'], 'Parameter does not exist'],
  ['clear_global_parameter', ['p'], 'Parameter does not exist'],
])('%s with %j is refused as in RabbitMQ', async (command, args, text) => {
  expect(await reply(command, args)).toEqual({ kind: 'error', exitCode: 69, text: `Error:\n${text}` })
})

test('a global parameter is listed as JSON', async () => {
  await reply('set_global_parameter', ['p', '{"a": 1}'])
  expect((await run(node, 'list_global_parameters')).rows).toEqual([{ name: 'p', value: '{"a":1}' }])
})

test('JSON arguments have the limits of the HTTP API, and keep the digits of 64-bit integers', async () => {
  const deep = `{"max-queues":${'['.repeat(5_000)}${']'.repeat(5_000)}}`
  expect(await reply('set_vhost_limits', [deep])).toMatchObject({ text: expect.stringContaining('nesting limit') })
  expect(await reply('set_global_parameter', ['id', '9007199254740993'])).toEqual(DONE)
  expect((await run(node, 'list_global_parameters', [])).rows).toContainEqual({ name: 'id', value: '9007199254740993' })
})
