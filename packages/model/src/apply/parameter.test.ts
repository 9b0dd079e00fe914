import type { UserName, VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { bootstrapped, vhost } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { LIMITS_NAME, limitIn, USER_LIMITS, VHOST_LIMITS } from '../schema/parameters.ts'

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
