import { expect, test } from 'vitest'
import { messageOf } from '../../test-support/packet-fields.ts'
import { DEFAULT_MQTT_CONFIG } from './mqtt-config.ts'
import { SharedState } from './shared-state.ts'
import { agreeTerms } from './terms.ts'

function termsOf({ config = {}, version = 5, isBridge = false, ...packet }) {
  const shared = new SharedState({ ...DEFAULT_MQTT_CONFIG, ...config })
  return agreeTerms(shared, { version, isBridge }, { cleanStart: true, properties: {}, ...packet }, 'device')
}

test.each([
  [60, 100, 60],
  [200, 100, 100],
  [0xffff_ffff, Infinity, Infinity],
])(
  'a Session Expiry Interval of %d under a limit of %d is granted as %d',
  (sessionExpirySeconds, sessionExpirySecondsMax, granted) => {
    const terms = termsOf({ config: { sessionExpirySecondsMax }, properties: { sessionExpirySeconds } })

    expect(terms.expirySeconds).toBe(granted)
  },
)

test('a clean session of MQTT 3.1.1 ends with its connection', () => {
  expect(termsOf({ version: 4 })).toMatchObject({ expirySeconds: 0, hasAskedForExpiry: false })
})

test.each([
  [10, 5, 5],
  [10, 20, 10],
  [0, undefined, 65_535],
])('a prefetch of %i and a Receive Maximum of %s allow %i deliveries', (prefetch, receiveMaximum, allowed) => {
  expect(termsOf({ config: { prefetch }, properties: { receiveMaximum } }).receiveMaximum).toBe(allowed)
})

test.each([
  [undefined, 0],
  [100, 16],
])('a Topic Alias Maximum of %s allows the server %i aliases', (topicAliasMaximum, allowed) => {
  expect(termsOf({ properties: { topicAliasMaximum } }).topicAliasMax).toBe(allowed)
})

test.each([
  [{ properties: { sessionExpirySeconds: 60 } }, true],
  [{ version: 4, isBridge: true, cleanStart: false }, true],
  [{ version: 4, cleanStart: false }, false],
  [{}, false],
])('a will names its client only if a No Local subscription can outlast the connection: %j', (options, isNamed) => {
  expect(termsOf({ ...options, will: messageOf('status') }).will.content.includes('device')).toBe(isNamed)
})
