import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { definedNode } from '../../test-support/defined-node.ts'
import { actingUser, failure, NO_QUORUM, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { MUTE_PREFIX } from '../findings/finding.ts'
import { clearParameter, setGlobalParameter, setParameter } from './components.ts'

/** Parameters are only validated and stored, so no test connects to this address. */
const REMOTE = 'amqp://broker.invalid'
const SHOVEL = { 'src-uri': 'amqp://', 'src-queue': 'p', 'dest-uri': 'amqp://', 'dest-queue': 'q' }
const AS_BOB = { 'dest-publish-properties': { user_id: 'bob' } }

function set(component: string, value: unknown, { tag = 'policymaker' } = {}) {
  const cluster = new OperatorCluster('a')
  cluster.addVhost('v')
  cluster.addUser('amy')
  return cluster.run(setParameter, { component, vhost: '/', name: 'p', value }, actingUser('amy', tag))
}

test.each([
  ['shovel', SHOVEL],
  ['federation-upstream', { uri: REMOTE }],
  ['federation-upstream-set', [{ upstream: 'u' }]],
])('a %s is accepted', async (component, value) => {
  expect(await set(component, value)).toMatchObject({ ok: true })
})

test('a property of every object is no component', async () => {
  expect(await set('constructor', {})).toMatchObject(failure('rejected', 'not found'))
})

test.each(['v', 'unknown'])('a shovel cannot use the vhost %s, to which its author has no access', async (vhost) => {
  expect(await set('shovel', { ...SHOVEL, 'src-uri': `amqp:///${vhost}` })).toMatchObject(
    failure('rejected', 'may not connect'),
  )
})

test.each([
  { ...SHOVEL, ...AS_BOB },
  { ...SHOVEL, ...AS_BOB, 'dest-uri': 'amqp://bob@' },
  {
    'src-uri': 'amqp://',
    'src-queue': 'p',
    'dest-uri': 'amqp://',
    'dest-protocol': 'amqp10',
    'dest-address': '/queues/q',
    'dest-properties': { user_id: 'bob' },
  },
])("a policymaker's local shovel cannot publish as another user: %j", async (shovel) => {
  expect(await set('shovel', shovel)).toMatchObject(failure('rejected', 'impersonator'))
})

test.each([
  ['impersonator', AS_BOB],
  ['administrator', AS_BOB],
  ['policymaker', { 'dest-publish-properties': { user_id: 'amy' } }],
  ['policymaker', { ...AS_BOB, 'dest-uri': REMOTE }],
  ['policymaker', { ...AS_BOB, 'dest-uri': 'amqp://bob:secret@' }],
])('a user with the tag %s may set %j', async (tag, fields) => {
  expect(await set('shovel', { ...SHOVEL, ...fields }, { tag })).toMatchObject({ ok: true })
})

test.each([
  ['?depth=x', 'depth'],
  ['?versions=tlsv1.1', 'versions'],
  ['?sasl=plain', 'sasl=plain'],
  ['?idle_time_out=30s', 'idle_time_out'],
  ['/shop?hostname=vhost:other', 'hostname'],
])('a new AMQP 1.0 shovel is refused if the option in %s would be ignored', async (options, name) => {
  const source = { 'src-protocol': 'amqp10', 'src-uri': `amqps://localhost${options}`, 'src-address': '/queues/p' }
  expect(await set('shovel', { ...source, 'dest-uri': 'amqp://' })).toMatchObject(failure('rejected', name))
})

const AS_GUEST = 'amqp://guest@/v'
const AMQP10 = {
  'src-protocol': 'amqp10',
  'src-uri': 'amqp://',
  'src-address': 'p',
  'dest-protocol': 'amqp10',
  'dest-uri': 'amqp://',
  'dest-address': 'q',
}

test.each([
  ['shovel', { ...SHOVEL, 'src-uri': AS_GUEST }, 'may not connect'],
  ['shovel', { ...SHOVEL, 'dest-uri': ['amqp://', AS_GUEST] }, 'may not connect'],
  ['shovel', { ...AMQP10, 'src-uri': AS_GUEST }, 'may not connect'],
  ['shovel', { ...AMQP10, 'dest-uri': AS_GUEST }, 'may not connect'],
  ['shovel', { ...AMQP10, 'src-uri': 'amqp://guest@?hostname=vhost:v' }, 'hostname_requires_host'],
  ['federation-upstream', { uri: AS_GUEST }, 'may not connect'],
  ['federation-upstream-set', [{ upstream: 'u', uri: AS_GUEST }], 'Unrecognised terms'],
])("another user's name gives the author of a %s no access to a vhost: %j", async (component, value, reason) => {
  expect(await set(component, value)).toMatchObject(failure('rejected', reason))
})

test('ctl may set a mute directly', async () => {
  expect(await new OperatorCluster('a').run(setGlobalParameter, { name: MUTE_PREFIX, value: 'stuck' })).toMatchObject({
    ok: true,
  })
})

test('a shovel that is named like a mute is deleted like any other', async () => {
  const parameter = { component: 'shovel', vhost: '/', name: MUTE_PREFIX }
  const cluster = new OperatorCluster('a')
  await cluster.result(setParameter, { ...parameter, value: SHOVEL })

  expect(await cluster.run(clearParameter, parameter, actingUser('amy', 'policymaker'))).toMatchObject({ ok: true })
})

test('a deletion that fails is reported', async () => {
  const cluster = new OperatorCluster('a')
  cluster.failures.set('clearParameter', NO_QUORUM)

  expect(await cluster.run(clearParameter, { component: '', vhost: '', name: 'g' })).toEqual(fail(NO_QUORUM))
})

test.each([{ priority: 256 }, { priority: 1.5 }, { delivery_mode: -1 }])(
  'a shovel with %j can be imported, but not set',
  async (properties) => {
    const value = { ...SHOVEL, 'dest-publish-properties': properties }

    expect(await set('shovel', value)).toMatchObject(failure('rejected', 'from 0 to 255'))
    expect(() => definedNode({ parameters: [{ component: 'shovel', vhost: '/', name: 'p', value }] })).not.toThrow()
  },
)
