/** When a persistent session gets its queue, and how its writes to that queue are bounded. */
import { expect, test, vi } from 'vitest'
import { MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

const DEVICE = { clientId: 'device', ...PERSISTENT }

test('a flood of PUBREL is not read while the write of the session is stalled', async () => {
  const world = await MqttWorld.open(5, {}, ['a', 'b', 'c'])
  const client = await world.subscriber('t', 1, DEVICE)
  const { metadata } = world.cluster.node('a')
  const stalled = vi.spyOn(metadata, 'request').mockImplementation((_node, _name, _payload, done) => {
    done({ ok: false, error: { kind: 'unavailable', text: '' } } as never)
  })
  client.send(...Array.from({ length: 2_000 }, () => ({ cmd: 'pubrel', messageId: 1 })), { cmd: 'pingreq' })
  expect([await client.all(), client.transport.isPaused]).toEqual([[], true])
  stalled.mockRestore()
  await world.cluster.pass(1_000)
  const answers = await client.messages()
  expect([answers.length, answers.includes('pingresp'), client.transport.isPaused]).toEqual([2_001, true, false])
})
