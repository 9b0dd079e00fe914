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
const UPGRADED = { featureFlags: new Set(['mqtt_exact_routing']) }

describe.each([
  ['orders', []],
  ['mqtt-subscription-deviceqos1', ['ignoresDeduplicationHeader', 'servesPersistentSession']],
  ['mqtt-shared-group/a', ['ignoresDeduplicationHeader']],
  [`${MQTT_NODE_PREFIX}1`, ['ignoresDeduplicationHeader', 'servesCleanSessions']],
  [MQTT_RETAINED_QUEUE, ['acceptsTombstones', 'ignoresDeduplicationHeader']],
])('the queue %s', (name, expected) => {
  test('has only its own traits', () => {
    expect(Object.keys(TRAITS).filter((trait) => TRAITS[trait]({ name }, UPGRADED))).toEqual(expected)
  })

  test('uses the deduplication header until the feature flag is enabled', () => {
    expect(ignoresDeduplicationHeader({ name }, { featureFlags: new Set() })).toBe(false)
  })
})
