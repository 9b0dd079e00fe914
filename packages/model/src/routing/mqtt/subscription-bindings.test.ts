import { type PlainTable, plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { clusterAfter } from '../../builders.arbitrary.ts'
import { bind, toQueue } from '../../metadata.arbitrary.ts'
import {
  isExactSubscription,
  isMqttSubscriberQueue,
  keyOfLevels,
  MQTT_FILTER_ARGUMENT,
  MQTT_OPTIONS_ARGUMENT,
  mqttLevels,
} from './subscription-bindings.ts'

const SESSION = 'mqtt-subscription-c'
const OPTIONS = { [MQTT_OPTIONS_ARGUMENT]: 1 }

function isExact(name: string, key: string, fields: PlainTable): boolean {
  return isExactSubscription(
    bind('amq.topic', toQueue(name), key, plainToTable(fields)),
    clusterAfter().declareQueue(name),
  )
}

test.each([
  [SESSION, [], true],
  ['mqtt-shared-g/a', [], true],
  ['amq.mqtt.node.n', [], true],
  ['renamed', [SESSION], true],
  ['q', [], false],
])('MQTT clients consume the queue %s with the former names %j: %s', (name, names, expected) => {
  expect(isMqttSubscriberQueue({ name, former: { names } })).toBe(expected)
})

test.each([
  ['spBv1.0/g', true, 'spBv1___0/g'],
  ['spBv1.0/g', false, 'spBv1.0/g'],
  ['a.b/c', true, 'a.b/c'],
])('%s with Sparkplug set to %s is matched as %s', (text, isSparkplug, levels) => {
  expect(mqttLevels(text, isSparkplug)).toBe(levels)
})

test('only a key above 255 bytes is cut to its first levels and #', () => {
  expect(keyOfLevels(`ab/${'x'.repeat(252)}`)).toBe(`ab.${'x'.repeat(252)}`)
  expect(keyOfLevels(`ab/${'x'.repeat(253)}`)).toBe('ab.#')
})

test.each([
  [SESSION, 'a/b', OPTIONS, true],
  ['q', 'a/b', OPTIONS, false],
  [SESSION, 'a/b', {}, false],
  [SESSION, '#.a/b', OPTIONS, false],
  [SESSION, '$share.g.a', {}, true],
  ['mqtt-shared-g/a/+', 'a.*', {}, true],
  [`${SESSION}/a`, 'a', {}, false],
  [SESSION, 'a.*', { [MQTT_FILTER_ARGUMENT]: 'a/*' }, true],
  [SESSION, '#.a', { [MQTT_FILTER_ARGUMENT]: '#/a' }, false],
])('the binding of %s with the key %s and %j follows the rules of MQTT: %s', (name, key, fields, expected) => {
  expect(isExact(name, key, fields)).toBe(expected)
})

test.each([
  ['65,535 characters', true, 'x'.repeat(65_535)],
  ['65,536 characters', false, 'x'.repeat(65_536)],
  ['256 levels', true, `${'a/'.repeat(255)}a`],
  ['257 levels', false, `${'a/'.repeat(256)}a`],
])('a filter argument with %s is used: %s', (_, expected, filter) => {
  expect(isExact(SESSION, keyOfLevels(filter), { [MQTT_FILTER_ARGUMENT]: filter })).toBe(expected)
})
