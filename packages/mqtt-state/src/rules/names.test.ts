import { plainToTable, tableToPlain } from '@warren/codec'
import { MQTT_FILTER_ARGUMENT, MQTT_OPTIONS_ARGUMENT } from '@warren/model'
import { expect, test } from 'vitest'
import { SESSION, subscription } from '../../test-support/fake-connection.ts'
import { SPACE } from '../../test-support/fake-node.ts'
import { bindingFor, clientIdOf, hubBindingFor, permissionKey, subscriptionOf } from './names.ts'

const QUEUE = { name: SESSION, arguments: plainToTable({ 'x-quorum-target-group-size': 3 }) }

function imported(options, name = SESSION, routingKey = 't') {
  return { routingKey, destination: { name }, arguments: plainToTable({ [MQTT_OPTIONS_ARGUMENT]: options }) }
}

test.each([
  [SESSION, 'device'],
  ['mqtt-subscription-deviceqos0', undefined],
  ['orders-qos1', undefined],
])('the client id of the queue %s is %s', (name, clientId) => {
  expect(clientIdOf(name)).toBe(clientId)
})

test.each(['factories/+/state', '$share/g/factories/+/state'])(
  'topic permissions see all topic levels of %s',
  (filter) => {
    expect(permissionKey(filter, SPACE)).toBe('factories.*.state')
  },
)

test('the binding of a hub has its filter', () => {
  expect(tableToPlain(hubBindingFor(SPACE, 'hub', 'a.b/+', 1).arguments)[MQTT_FILTER_ARGUMENT]).toBe('a.b/+')
})

test.each([
  ['dots', 'a.b/c'],
  ['an asterisk', 'a/*'],
  ['more than 255 bytes', 'x'.repeat(300)],
])('a subscription whose filter has %s is restored from its binding', (_, filter) => {
  const original = subscription(filter, { qos: 0, id: 7, noLocal: true })

  expect(subscriptionOf(bindingFor(SPACE, QUEUE, original), SPACE)).toEqual(original)
})

test("the binding of a plain subscription has only RabbitMQ's arguments", () => {
  expect(tableToPlain(bindingFor(SPACE, QUEUE, subscription('a/+')).arguments)).toEqual({
    'x-binding-key': 'a.*',
    [MQTT_OPTIONS_ARGUMENT]: { qos: 1, 'no-local': false, 'retain-as-published': false, 'retain-handling': 0 },
  })
})

test('a new binding of an imported session has its filter, so that it matches exactly', () => {
  const binding = bindingFor(SPACE, { ...QUEUE, arguments: [] }, subscription('a/b'))

  expect(tableToPlain(binding.arguments)[MQTT_FILTER_ARGUMENT]).toBe('a/b')
})

test.each([-1, 1.5, 2 ** 28, '7'])('the invalid subscription identifier %j in a binding is ignored', (id) => {
  expect(subscriptionOf(imported({ id }), SPACE).id).toBe(0)
})

test.each([
  [{}, 'qos0', 0],
  [{}, 'qos1', 1],
  [{ qos: 1 }, 'qos0', 1],
])('a binding with the options %j to a %s queue has the QoS %i', (options, suffix, qos) => {
  expect(subscriptionOf(imported(options, `mqtt-subscription-device${suffix}`), SPACE).qos).toBe(qos)
})

test.each([
  [true, 'spBv1.0/#'],
  [false, 'spBv1___0/#'],
])('with Sparkplug %s, the key of a namespace stands for %s', (isSparkplug, filter) => {
  expect(subscriptionOf(imported({}, SESSION, 'spBv1___0.#'), { ...SPACE, isSparkplug }).filter).toBe(filter)
})
