import type { FieldTable } from '@warren/codec'
import type { PolicyName, VhostName } from '@warren/kernel'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { queueSettings } from '../arguments/queue-settings.ts'
import { domainErrorText } from '../domain-error-text.ts'
import {
  bootstrapped,
  declareExchange,
  declareQueue,
  exchangeName,
  hare,
  mirroredCluster,
  queueName,
  type Replica,
  table,
  toQueue,
  vhost,
} from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { clearPolicy as clear, ofOperator, policyCommand, setPolicy } from '../policies/policy.arbitrary.ts'
import type { Command } from '../schema/command.ts'
import type { PolicyRecord, QueueRecord } from '../schema/record.ts'

const long = (value: number) => ({ type: 'signedint', value }) as const
const text = (value: string) => ({ type: 'longstr', value }) as const

function policyOf(replica: Replica, name: string): string | undefined {
  return replica.queue(name)?.policy
}
function refusalText(replica: Replica, command: Command): string {
  return domainErrorText(replica.refuse(command)).text
}

describe('which policy a queue follows', () => {
  test('one that names a type is for the queues of that type, and for no exchange', () => {
    const replica = mirroredCluster()
    const early = setPolicy('c', '', { 'max-length': 1 }, { applyTo: 'classic_queues' })
    expect(replica.refuse(early)).toEqual({ kind: 'featureFlagDisabled', flag: 'newer_policies' })
    for (const name of ['newer_policies', 'quorum_queue']) replica.do({ kind: 'enableFeatureFlag', name })
    replica.declareQueue('classic')
    replica.do(declareQueue('quorum', { arguments: table({ 'x-queue-type': text('quorum') }) }))
    replica.do(
      setPolicy('c', '', { 'max-length': 1, 'queue-leader-locator': 'balanced' }, { applyTo: 'classic_queues' }),
    )
    replica.do(setPolicy('q', '', { 'max-length': 2, 'target-group-size': 3 }, { applyTo: 'quorum_queues' }))
    replica.do(setPolicy('s', '', { 'max-length': 3 }, { applyTo: 'streams', priority: 9 }))
    expect([policyOf(replica, 'classic'), policyOf(replica, 'quorum')]).toEqual(['c', 'q'])
    const matched = (['exchange', 'new classic', 'new quorum'] as const).map(
      (subject) => replica.metadata.matchPolicy(vhost, subject, queueName('other'))?.name,
    )
    expect(matched).toEqual([undefined, 'c', 'q'])
  })

  test.each([
    ['queue-leader-locator', 'balanced', [undefined, 'p']],
    ['stream-filter-size-bytes', 32, [undefined, undefined]],
  ])('one with %s applies to classic and quorum queues once every member agrees', (key, value, before) => {
    const replica = mirroredCluster()
    for (const name of ['quorum_queue', 'rabbitmq_4_definitions']) replica.do({ kind: 'enableFeatureFlag', name })
    replica.declareQueue('classic')
    replica.do(declareQueue('quorum', { arguments: table({ 'x-queue-type': text('quorum') }) }))
    replica.do(setPolicy('p', '', { [key]: value, 'dead-letter-exchange': 'dead' }))
    expect([policyOf(replica, 'classic'), policyOf(replica, 'quorum')]).toEqual(before)
    replica.do({ kind: 'enableFeatureFlag', name: 'rabbitmq_4_policy_matching' })
    replica.declareQueue('later')
    for (const name of ['classic', 'quorum', 'later'])
      expect(replica.queue(name)).toMatchObject({ policy: 'p', settings: { deadLetterExchange: 'dead' } })
  })

  test('one with stream-filter-size-bytes applies to streams before every member agrees', () => {
    const replica = mirroredCluster()
    replica.do({ kind: 'enableFeatureFlag', name: 'rabbitmq_4_definitions' })
    replica.do(declareQueue('stream', { arguments: table({ 'x-queue-type': text('stream') }) }))
    replica.do(setPolicy('p', '', { 'stream-filter-size-bytes': 32 }))
    expect(policyOf(replica, 'stream')).toBe('p')
  })

  test('upstreams are named in one way, and a pattern of them is one', () => {
    const replica = bootstrapped()
    const both = { 'federation-upstream-pattern': '^eu', 'federation-upstream': 'main' }
    expect(refusalText(replica, setPolicy('f', '', both))).toContain('together')
    expect(refusalText(replica, setPolicy('f', '', { 'federation-upstream-pattern': '(' }))).toContain('not a valid')
  })

  test('the one with the highest priority of those that match', () => {
    const replica = bootstrapped()
    replica.declareQueue('q1')
    replica.do(setPolicy('low', '^q', { 'max-length': 1 }, { priority: -1 }))
    expect(policyOf(replica, 'q1')).toBe('low')
    replica.do(setPolicy('other', '^x', { 'max-length': 2 }, { priority: 9 }))
    expect(policyOf(replica, 'q1')).toBe('low')
    replica.do(setPolicy('high', '1$', { 'max-length': 3 }))
    expect(policyOf(replica, 'q1')).toBe('high')
    replica.declareQueue('q11')
    replica.declareQueue('q2')
    expect([policyOf(replica, 'q11'), policyOf(replica, 'q2')]).toEqual(['high', 'low'])
    replica.do(setPolicy('high', '1$', { 'max-length': 3 }, { priority: -2 }))
    expect(policyOf(replica, 'q1')).toBe('low')
    replica.do(clear('low'))
    expect([policyOf(replica, 'q1'), policyOf(replica, 'q2')]).toEqual(['high', undefined])
  })

  test('of equal priorities the first by name, whichever was set first', () => {
    for (const order of [
      ['b', 'a', 'c'],
      ['c', 'b', 'a'],
    ]) {
      const replica = bootstrapped()
      replica.declareQueue('q')
      for (const name of order) replica.do(setPolicy(name, '', { 'max-length': 1 }))
      expect(policyOf(replica, 'q')).toBe('a')
    }
  })

  test('none that is for exchanges only, and none with a key of another queue type', () => {
    const replica = bootstrapped()
    replica.declareQueue('q')
    replica.do(setPolicy('exchanges', '', { 'max-length': 1 }, { applyTo: 'exchanges' }))
    replica.do(setPolicy('quorum', '', { 'max-length': 1, 'dead-letter-strategy': 'at-least-once' }))
    expect(policyOf(replica, 'q')).toBeUndefined()
    replica.declareQueue('r')
    expect(policyOf(replica, 'r')).toBeUndefined()
    replica.do(setPolicy('exchange keys', '', { 'alternate-exchange': 'x' }, { applyTo: 'queues' }))
    expect(policyOf(replica, 'q')).toBe('exchange keys')
  })

  test('none of another vhost', () => {
    const replica = bootstrapped()
    replica.do({ kind: 'addVhost', name: 'v1' as VhostName, description: '', tags: [] })
    replica.declareQueue('q')
    replica.do({ ...setPolicy('p', '', { 'max-length': 1 }), vhost: 'v1' as VhostName })
    expect(policyOf(replica, 'q')).toBeUndefined()
    expect([...replica.metadata.policies(vhost)]).toEqual([])
    replica.do({ kind: 'deleteVhost', name: 'v1' as VhostName })
    expect([...replica.metadata.policies()]).toEqual([])
  })
})

describe('what a policy makes of a queue', () => {
  test('the smaller of two numbers holds, of everything else the argument', () => {
    const replica = bootstrapped()
    const declared: FieldTable = table({
      'x-message-ttl': long(100),
      'x-max-length': long(5),
      'x-overflow': text('reject-publish'),
      'x-dead-letter-exchange': text('own'),
      'x-queue-mode': text('default'),
    })
    replica.declareQueue('q', { arguments: declared })
    replica.declareQueue('plain')
    const definition = {
      'message-ttl': 50,
      'max-length': 7,
      'max-length-bytes': 900,
      expires: 60_000,
      overflow: 'drop-head',
      'dead-letter-exchange': 'theirs',
      'dead-letter-routing-key': 'key',
      'queue-mode': 'lazy',
    }
    replica.do(setPolicy('p', '', definition))
    expect(replica.queue('q')?.settings).toMatchObject({
      messageTtlMs: 50,
      messagesMax: 5,
      messageBytesMax: 900,
      expiresMs: 60_000,
      overflow: 'reject-publish',
      deadLetterExchange: 'own',
      deadLetterRoutingKey: 'key',
      lazy: false,
    })
    expect(replica.queue('plain')?.settings).toMatchObject({
      messagesMax: 7,
      overflow: 'drop-head',
      deadLetterExchange: 'theirs',
      lazy: true,
    })
    replica.do(clear('p'))
    expect(replica.queue('q')?.settings).toMatchObject({ messageTtlMs: 100, deadLetterRoutingKey: undefined })
    expect(replica.queue('plain')?.settings).toMatchObject({ messagesMax: undefined, overflow: 'drop-head' })
  })

  test('a queue that is declared later follows at once, and may be declared again', () => {
    const replica = bootstrapped()
    replica.do(setPolicy('p', '^q', { 'max-length': 3 }))
    expect(replica.declareQueue('q').settings.messagesMax).toBe(3)
    expect(replica.apply(declareQueue('q')).outcome).toMatchObject({ ok: true, value: { changed: false } })
  })

  test('a time to live beyond ten years is one of ten years', () => {
    const replica = bootstrapped()
    replica.do(setPolicy('p', '', { 'message-ttl': 1e20 }))
    expect(replica.declareQueue('q').settings.messageTtlMs).toBe(315_360_000_000)
  })

  test('listeners hear of the policy, then of each queue and exchange that it changes', () => {
    const replica = bootstrapped()
    replica.declareQueue('q')
    replica.declareQueue('other')
    const { events } = replica.apply(setPolicy('p', '^q$', { 'max-length': 3 }))
    expect(events).toMatchObject([
      { kind: 'policySet', policy: { name: 'p' } },
      { kind: 'queueChanged', queue: { name: 'q', policy: 'p' }, before: { name: 'q', policy: undefined } },
    ])
    expect(replica.apply(setPolicy('p', '^q$', { 'max-length': 3 })).events).toEqual([])
    expect(replica.apply(clear('p')).events.map(({ kind }) => kind)).toEqual(['policyCleared', 'queueChanged'])
  })
})

describe('what a policy makes of an exchange', () => {
  test('its alternate exchange, unless it has one of its own', () => {
    const replica = bootstrapped()
    replica.declareExchange('x')
    replica.declareExchange('own', { arguments: table({ 'alternate-exchange': text('amq.topic') }) })
    replica.declareQueue('q')
    replica.bind('amq.fanout', toQueue('q'))
    const routed = (): number => {
      const out: QueueRecord[] = []
      replica.metadata.router.route(vhost, exchangeName('x'), 'nowhere', () => undefined, out)
      return out.length
    }
    expect(routed()).toBe(0)
    replica.do(setPolicy('ae', '', { 'alternate-exchange': 'amq.fanout' }, { applyTo: 'exchanges' }))
    const exchange = (name: string) => replica.metadata.exchange(vhost, exchangeName(name))
    expect(exchange('x')).toMatchObject({ policy: 'ae', alternateExchange: 'amq.fanout' })
    expect(exchange('own')).toMatchObject({ policy: 'ae', alternateExchange: 'amq.topic' })
    expect(exchange('')).toMatchObject({ policy: 'ae', alternateExchange: undefined })
    expect(routed()).toBe(1)
    replica.do(declareExchange('late'))
    expect(exchange('late')?.alternateExchange).toBe('amq.fanout')
    replica.do(clear('ae'))
    expect(exchange('x')).toMatchObject({ policy: undefined, alternateExchange: undefined })
    expect(exchange('own')?.alternateExchange).toBe('amq.topic')
    expect(routed()).toBe(0)
  })
})

describe('a policy that is refused', () => {
  test('is told everything that is wrong with it', () => {
    const replica = bootstrapped()
    const command = setPolicy('p', '(', { 'ha-mode': 'most' }, { applyTo: 'bogus' })
    expect(refusalText(replica, command)).toBe(
      "Validation failed\n\n<<\"most\">> is not a valid ha-mode value\napply-to 'bogus' unrecognised; should be 'queues', 'exchanges' or 'all'\npattern should be regular expression but is invalid: missing closing )\n",
    )
    expect(refusalText(replica, { ...command, definition: '{' })).toBe('JSON decoding error. Reason: badarg')
  })

  test('without its vhost, and without the policy that is to be cleared', () => {
    const replica = bootstrapped()
    expect(replica.refuse({ ...setPolicy('p', '', { expires: 1 }), vhost: 'v1' as VhostName })).toMatchObject({
      kind: 'noSuchVhost',
    })
    expect(replica.refuse(clear('p'))).toEqual({ kind: 'noSuchPolicy', policy: 'p', vhost })
  })

  test('with ha-mode, as long as mirrored queues are switched off', () => {
    expect(refusalText(bootstrapped(), setPolicy('p', '', { 'ha-mode': 'all' }))).toContain("'mirrored_queues'")
    expect(mirroredCluster(hare).apply(setPolicy('p', '', { 'ha-mode': 'all' })).outcome.ok).toBe(true)
  })
})

test('a policy for all names but some needs members that know look-ahead', () => {
  const replica = bootstrapped()
  const allButSome = setPolicy('ha', '^(?!(amq\\.)|(.*_fanout_)|(reply_)).*', { 'max-length': 5 })
  expect(refusalText(replica, allButSome)).toContain("'look_around'")
  replica.do({ kind: 'enableFeatureFlag', name: 'look_around' })
  replica.do(allButSome)
  for (const name of ['nova', 'reply_1', 'nova_fanout_1']) replica.declareQueue(name)
  expect([policyOf(replica, 'nova'), policyOf(replica, 'reply_1'), policyOf(replica, 'nova_fanout_1')]).toEqual([
    'ha',
    undefined,
    undefined,
  ])
})

describe('an operator policy', () => {
  const clearOperator = (name: string): Command => ({ ...clear(name), kind: 'clearOperatorPolicy' }) as Command
  const limit = (name: string, pattern: string, limits: object, priority = 0) =>
    ofOperator(setPolicy(name, pattern, limits as Record<string, unknown>, { priority }))

  test('limits queues besides their policies: of numbers the smaller one holds', () => {
    const replica = bootstrapped()
    replica.declareQueue('q', { arguments: table({ 'x-max-length': long(7) }) })
    replica.do(setPolicy('p', '^q', { 'max-length': 9, 'message-ttl': 5, overflow: 'reject-publish' }))
    replica.do(limit('o', '^q', { 'max-length': 8, 'message-ttl': 6, expires: 10 }))
    const settings = { messagesMax: 7, messageTtlMs: 5, expiresMs: 10, overflow: 'reject-publish' }
    expect(replica.queue('q')).toMatchObject({ policy: 'p', operatorPolicy: 'o', settings })
    replica.declareQueue('q2')
    expect(replica.queue('q2')).toMatchObject({ operatorPolicy: 'o', settings: { ...settings, messagesMax: 8 } })
    expect(replica.metadata.policyDefinitionOf(replica.queue('q2') as QueueRecord)).toEqual({
      expires: 10,
      'max-length': 8,
      'message-ttl': 5,
      overflow: 'reject-publish',
    })
    replica.do(clear('p'))
    expect(replica.queue('q2')).toMatchObject({
      policy: undefined,
      settings: { messageTtlMs: 6, overflow: 'drop-head' },
    })
    replica.do(clearOperator('o'))
    expect(replica.queue('q2')).toMatchObject({ operatorPolicy: undefined, settings: { messageTtlMs: undefined } })
  })

  test('is one of several by priority, and goes with its vhost', () => {
    const replica = bootstrapped()
    replica.declareQueue('q')
    replica.do(limit('low', '', { 'max-length': 1 }))
    expect(replica.do(limit('low', '', { 'max-length': 1 }))).toEqual({ kind: 'done', changed: false })
    replica.do(limit('high', '^q', { 'max-length': 2 }, 1))
    expect(replica.queue('q')).toMatchObject({ operatorPolicy: 'high', settings: { messagesMax: 2 } })
    replica.do(clearOperator('high'))
    expect(replica.queue('q')).toMatchObject({ operatorPolicy: 'low', settings: { messagesMax: 1 } })
    replica.do({ kind: 'deleteVhost', name: vhost })
    expect([...replica.metadata.operatorPolicies(vhost)]).toEqual([])
  })

  test('sets nothing but limits', () => {
    const replica = bootstrapped()
    const refusal = (definition: object) => refusalText(replica, limit('o', '', definition))
    expect(refusal({ 'ha-mode': 'all' })).toBe(
      'Validation failed\n\n[{<<"ha-mode">>,<<"all">>}] are not recognised policy settings\n',
    )
    expect(refusal({ 'max-length': 5, 'queue-colour': 1 })).toBe(
      'Validation failed\n\n[{<<"queue-colour">>,1}] are not recognised policy settings\n',
    )
    expect(refusal({})).toBe('Validation failed\n\nno policy provided\n')
    expect(refusal({ 'max-length': -1 })).toBe('Validation failed\n\n-1 is not a valid maximum length\n')
    expect(replica.refuse(clearOperator('o'))).toEqual({ kind: 'noSuchPolicy', policy: 'o', vhost })
  })
})

test('policies and what follows them come back from a snapshot', () => {
  const replica = mirroredCluster(hare)
  replica.do(setPolicy('p', '^q', { 'max-length': 3, 'ha-mode': 'exactly', 'ha-params': 2 }, { priority: -7 }))
  replica.do(setPolicy('ae', '^x', { 'alternate-exchange': 'y' }, { applyTo: 'exchanges' }))
  replica.do(ofOperator(setPolicy('o', '^q', { 'max-length': 2 })))
  replica.declareQueue('q')
  replica.declareExchange('x')
  const restored = Metadata.restore(replica.metadata.snapshot())
  expect([...restored.policies(vhost)]).toEqual([...replica.metadata.policies(vhost)])
  expect([...restored.operatorPolicies(vhost)]).toEqual([...replica.metadata.operatorPolicies(vhost)])
  expect(restored.queue(vhost, queueName('q'))).toEqual(replica.queue('q'))
  expect(restored.exchange(vhost, exchangeName('x'))).toMatchObject({ policy: 'ae', alternateExchange: 'y' })
  expect(restored.hash()).toBe(replica.metadata.hash())
})

test('whatever the order of changes, each queue follows the policy that the definition names', async () => {
  const command = fc.oneof(
    { weight: 2, arbitrary: policyCommand },
    fc.constantFrom('q1', 'q2', 'x1').map((name): Command => declareQueue(name)),
    fc.constantFrom('x1', 'x2').map((name): Command => declareExchange(name)),
  )
  await fc.assert(
    fc.property(fc.array(command, { maxLength: 40 }), (commands) => {
      const replica = mirroredCluster(hare)
      for (const each of commands) replica.apply({ ...each, vhost } as Command)
      const policies = [...replica.metadata.policies(vhost)]
      const operatorPolicies = [...replica.metadata.operatorPolicies(vhost)]
      for (const queue of replica.metadata.queues(vhost)) {
        expect(queue.policy).toBe(winner(policies, 'queues', queue.name))
        expect(queue.operatorPolicy).toBe(winner(operatorPolicies, 'queues', queue.name))
        const definition = replica.metadata.policyDefinitionOf(queue)
        expect(queue.settings).toEqual(queueSettings(queue.arguments, definition, false))
      }
      for (const exchange of replica.metadata.exchanges(vhost)) {
        expect(exchange.policy).toBe(winner(policies, 'exchanges', exchange.name))
      }
    }),
  )
})

/** The definition, word for word. */
function winner(policies: readonly PolicyRecord[], target: string, name: string): PolicyName | undefined {
  return policies
    .filter(({ applyTo, pattern }) => (applyTo === 'all' || applyTo === target) && new RegExp(pattern).test(name))
    .filter(({ definition }) => target === 'exchanges' || definition['dead-letter-strategy'] === undefined)
    .sort((left, right) => right.priority - left.priority || (left.name < right.name ? -1 : 1))[0]?.name
}

describe('policy values of RabbitMQ 4', () => {
  const flag = 'rabbitmq_4_definitions'

  test('need their feature flag, because older members refuse them', () => {
    const replica = mirroredCluster()
    for (const command of [
      setPolicy('p', '', { 'delivery-limit': -1 }),
      setPolicy('p', '', { 'stream-filter-size-bytes': 32 }),
      ofOperator(setPolicy('p', '', { overflow: 'reject-publish' })),
    ])
      expect(replica.refuse(command)).toEqual({ kind: 'featureFlagDisabled', flag })
  })

  test.each([
    [-1, -1, undefined],
    [-1, 5, 5],
    [5, -1, 5],
    [3, 5, 3],
  ])('delivery-limit %i with an operator limit of %i is %s', (own, operator, expected) => {
    const replica = mirroredCluster()
    replica.do({ kind: 'enableFeatureFlag', name: flag })
    replica.declareQueue('q')
    replica.do(setPolicy('p', '', { 'delivery-limit': own }))
    replica.do(ofOperator(setPolicy('o', '', { 'delivery-limit': operator })))
    expect(replica.queue('q')?.settings.deliveryLimit).toBe(expected)
  })

  test("an operator's overflow replaces that of the policy", () => {
    const replica = mirroredCluster()
    replica.do({ kind: 'enableFeatureFlag', name: flag })
    replica.declareQueue('q')
    replica.do(setPolicy('p', '', { overflow: 'drop-head' }))
    replica.do(ofOperator(setPolicy('o', '', { overflow: 'reject-publish' })))
    expect(replica.queue('q')?.settings.overflow).toBe('reject-publish')
  })
})
