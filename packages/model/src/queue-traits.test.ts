import { describe, expect, test } from 'vitest'
import {
  acceptsTombstones,
  ignoresDeduplicationHeader,
  servesCleanSessions,
  servesPersistentSession,
} from './queue-traits.ts'
import { MQTT_NODE_PREFIX } from './routing/mqtt/subscription-bindings.ts'
import { MQTT_RETAINED_QUEUE } from './schema/names.ts'

const TRAITS = { acceptsTombstones, ignoresDeduplicationHeader, servesCleanSessions, servesPersistentSession }

describe.each([
  ['orders', []],
  ['mqtt-subscription-deviceqos1', ['ignoresDeduplicationHeader', 'servesPersistentSession']],
  ['mqtt-shared-group/a', ['ignoresDeduplicationHeader']],
  [`${MQTT_NODE_PREFIX}1`, ['ignoresDeduplicationHeader', 'servesCleanSessions']],
  [MQTT_RETAINED_QUEUE, ['acceptsTombstones', 'ignoresDeduplicationHeader']],
])('the queue %s', (name, expected) => {
  test('has only its own traits', () => {
    expect(Object.keys(TRAITS).filter((trait) => TRAITS[trait]({ name }))).toEqual(expected)
  })
})
