import type { UserName, VhostName } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { addVhost, clearParameter, clusterAfter, nodeUnreachable, setParameter } from '../builders.arbitrary.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { allFlagsExcept, bind, bootstrapped, declareQueue, hare, mole, toQueue, vhost } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { explained } from '../routing/routes.arbitrary.ts'
import { COMMIT_QUEUE, EVENT_EXCHANGE, MQTT_RETAINED_QUEUE } from '../schema/names.ts'
import { LIMITS_NAME, limitIn, SHOVEL, SHOVEL_PROGRESS, USER_LIMITS, VHOST_LIMITS } from '../schema/parameters.ts'

const limits = { component: VHOST_LIMITS, vhost, name: LIMITS_NAME } as const
const own = { component: USER_LIMITS, vhost: '', name: 'guest' } as const

test('a parameter is set, kept by snapshots, set anew and cleared', () => {
  const replica = bootstrapped()
  const set = { kind: 'setParameter', ...limits, value: '{"max-queues":5}' } as const
  expect(replica.do(set)).toEqual({ kind: 'done', changed: true })
  expect(replica.do(set)).toEqual({ kind: 'done', changed: false })
  replica.do({ kind: 'setParameter', component: '', vhost: '', name: 'g', value: '1' })
  const restored = Metadata.restore(replica.metadata.snapshot())
  expect([...restored.parameters()]).toEqual([
    { ...limits, value: '{"max-queues":5}' },
    { component: '', vhost: '', name: 'g', value: '1' },
  ])
  expect(restored.hash()).toBe(replica.metadata.hash())
  expect(replica.do({ kind: 'clearParameter', ...limits })).toEqual({ kind: 'done', changed: true })
  expect(replica.do({ kind: 'clearParameter', ...limits })).toEqual({ kind: 'done', changed: false })
})

test('it goes with its vhost or its user, which have to be there', () => {
  const replica = bootstrapped()
  const nobody = { ...own, name: 'nobody' }
  const nowhere = { ...limits, vhost: 'v2' as VhostName }
  expect(replica.refuse({ kind: 'setParameter', ...nobody, value: '{}' })).toMatchObject({ kind: 'noSuchUser' })
  expect(replica.refuse({ kind: 'setParameter', ...nowhere, value: '{}' })).toMatchObject({ kind: 'noSuchVhost' })
  replica.do({ kind: 'setParameter', ...own, value: '{}' })
  replica.do({ kind: 'setParameter', ...limits, value: '{}' })
  replica.do({ kind: 'deleteUser', name: 'guest' as UserName })
  replica.do({ kind: 'deleteVhost', name: vhost })
  expect([...replica.metadata.parameters()]).toEqual([])
})

test('a vhost has as many queues as its limit allows; those that exist are declared as before', () => {
  const replica = bootstrapped()
  replica.declareQueue('q1')
  replica.do({ kind: 'setParameter', ...limits, value: '{"max-queues":2}' })
  replica.declareQueue('q2')
  replica.declareQueue('q1')
  expect(() => replica.declareQueue('q3')).toThrow()
  replica.do({ kind: 'setParameter', ...limits, value: '{"max-queues":-1}' })
  replica.declareQueue('q3')
})

test('what is no limit limits nothing', () => {
  expect(limitIn('{"max-queues":0}', 'max-queues')).toBe(0)
  for (const value of ['', 'zz', 'null', '5', '{}', '{"max-queues":"x"}', '{"max-queues":-5}']) {
    expect(limitIn(value, 'max-queues')).toBeUndefined()
  }
})

describe('a shovel', () => {
  const PROGRESS = setParameter(SHOVEL_PROGRESS, 's')
  const STARTED = [setParameter(SHOVEL, 's'), PROGRESS]

  test.each([
    ['is not stored without the shovel', [PROGRESS], undefined, false],
    ['is deleted with the shovel', [...STARTED, clearParameter(SHOVEL, 's')], undefined, false],
    ['survives a change of the shovel', [...STARTED, setParameter(SHOVEL, 's', 2)], undefined, true],
    [
      'survives another parameter of its name',
      [...STARTED, setParameter('c', 's'), clearParameter('c', 's')],
      undefined,
      true,
    ],
    [
      'is deleted by a change before 0.4.0',
      [...STARTED, setParameter(SHOVEL, 's', 2)],
      allFlagsExcept(oldFlag('warren_0.4.0')),
      false,
    ],
    [
      'is an ordinary parameter without its flag',
      [PROGRESS, setParameter(SHOVEL, 's')],
      allFlagsExcept(oldFlag('shovel_progress')),
      true,
    ],
  ])('the progress %s', (_, commands, flags, isStored) => {
    expect(clusterAfter(commands, flags).metadata.parameter(PROGRESS) !== undefined).toBe(isStored)
  })
})

describe('the limit max-queues', () => {
  const limitOf = (max: unknown) => setParameter(VHOST_LIMITS, LIMITS_NAME, { 'max-queues': max })
  const internalNamed = (name: string) => declareQueue(name, { serverNamed: true })
  const OLDER = allFlagsExcept(oldFlag('exact_limits'))

  test.each([
    [MQTT_RETAINED_QUEUE, undefined],
    [COMMIT_QUEUE, OLDER],
  ])('neither refuses nor counts %s', (name, flags) => {
    const replica = clusterAfter([limitOf(0), internalNamed(name), limitOf(1)], flags)

    expect(replica.do(declareQueue('q')).changed).toBe(true)
  })

  test('applies to MQTT queues while older members may exist', () => {
    expect(clusterAfter([limitOf(0)], OLDER).refuse(internalNamed(MQTT_RETAINED_QUEUE)).kind).toBe('queueLimitReached')
  })

  test('is ignored unless it is a number', () => {
    expect(clusterAfter([limitOf(null)]).do(declareQueue('q')).changed).toBe(true)
  })

  test('allows replacing a queue of an unreachable node (ABSENCE-4)', () => {
    const replica = clusterAfter([limitOf(1), declareQueue('q', { exclusive: true }), nodeUnreachable(hare)])

    const replacement = replica.declareQueue('q', { leader: mole })

    expect([...replica.metadata.queues()]).toEqual([replacement])
  })
})

test('the event exchange keeps its bindings while parameters change', () => {
  const replica = clusterAfter([
    setParameter('event-exchange', 'e'),
    declareQueue('q'),
    bind(EVENT_EXCHANGE, toQueue('q'), '#'),
  ])

  for (const command of [setParameter('event-exchange', 'e', 2), setParameter('c', 'n'), clearParameter('c', 'n')])
    replica.do(command)

  expect(explained(replica, EVENT_EXCHANGE).queues).toMatchObject([{ name: 'q' }])
})

test('without its flag, the parameter of the event exchange is only stored', () => {
  const replica = clusterAfter([setParameter('event-exchange', 'e')], allFlagsExcept(oldFlag('rabbitmq_4_definitions')))

  expect(replica.hasExchange(EVENT_EXCHANGE)).toBe(false)
  expect(replica.do(clearParameter('event-exchange', 'e')).changed).toBe(true)
})

test('deleting a vhost leaves the parameters of other vhosts', () => {
  const { metadata } = clusterAfter([setParameter('c', 'n'), addVhost('v'), { kind: 'deleteVhost', name: 'v' }])

  expect([...metadata.parameters()]).toHaveLength(1)
})
