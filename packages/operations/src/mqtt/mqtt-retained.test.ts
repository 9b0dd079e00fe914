import { fail, ok } from '@warren/kernel'
import { MQTT_RETAINED_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import {
  addPeer,
  containing,
  definedNode,
  disconnectPeer,
  failure,
  serveMqtt,
  succeeded,
} from '../../test-support/defined-node.ts'
import { ScriptedQueue } from '../../test-support/scripted-messages.ts'
import { runAction } from '../registry/run-action.ts'
import { deleteMqttRetained, listMqttRetained, showMqttRetained } from './mqtt-retained.ts'

const FACTS = { topic: 'door', qos: 1, bytes: 4, arrivedMs: 9, index: 1 }
const ROW = { vhost: '/', name: 'door', qos: 1, payload_bytes: 4, arrived: 9, expires: null }
const INPUT = { vhost: '/', vhosts: ['/'], filter: '#', topic: 'door', isBase64: false }

function setUp(answer = ok({ total: 1, messages: [FACTS] }), leader = 'id-a') {
  const place = definedNode()
  addPeer(place)
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: true }
  succeeded(
    place.app.do({
      kind: 'declareQueue',
      vhost: '/',
      name: MQTT_RETAINED_QUEUE,
      ...flags,
      arguments: [],
      leader,
      mirrors: [],
    }),
  )
  serveMqtt(place, { retained: (_vhost, _request, done) => done(answer) })
  return {
    place,
    source: new ScriptedQueue(place.app, [{ body: 'open' }]),
    run: (action) => runAction(place, action, INPUT),
  }
}

test.each([
  [1, []],
  [3, ['only 1 of 3']],
])('the list of %i retained messages warns only if it is incomplete', async (total, warnings) => {
  expect(await setUp(ok({ total, messages: [FACTS] })).run(listMqttRetained)).toEqual(
    ok({ rows: [ROW], warnings: containing(warnings) }),
  )
})

test('a deletion reports the number of deleted messages', async () => {
  expect(await setUp().run(deleteMqttRetained)).toEqual(ok(1))
})

test('a retained message is shown with its payload', async () => {
  expect(await setUp().run(showMqttRetained)).toMatchObject(ok({ message: { ...ROW, payload: 'open' } }))
})

test('a topic without a retained message is missing', async () => {
  expect(await setUp(ok({ total: 0, messages: [] })).run(showMqttRetained)).toEqual(failure('missing'))
})

test('a message that is replaced during the request is not reported as missing', async () => {
  const { source, run } = setUp()
  source.messages.clear()

  expect(await run(showMqttRetained)).toEqual(failure('unavailable', 'was replaced'))
})

test('a leader that does not answer is named', async () => {
  const { place, run } = setUp(undefined, 'id-b')
  disconnectPeer(place)

  expect(await run(showMqttRetained)).toEqual(failure('unavailable', 'rabbit@b did not answer'))
})

test.each([listMqttRetained, showMqttRetained, deleteMqttRetained])(
  '$name fails if the MQTT state is unavailable',
  async (action) => {
    expect(await setUp(fail({ kind: 'unavailable' })).run(action)).toEqual(failure('unavailable', 'MQTT state'))
  },
)
