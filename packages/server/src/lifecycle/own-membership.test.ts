import { fail, ok, SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { OwnMembership } from './own-membership.ts'

const SEED = { id: 'seed', name: 'rabbit@seed', host: 'seed', clusterPort: 25672 }
const answer = (value) => ok({ from: SEED, payload: Buffer.from(JSON.stringify(value)) })
const JOINED = answer({ kind: 'joined', members: [SEED], lineage: 0 })
const UNREACHABLE = fail({ kind: 'unreachable', text: '' })

async function join(respond, contacts = [SEED]) {
  const identity = {
    now: { id: 'old', name: 'rabbit@self', role: 'disc', contacts },
    become: vi.fn(),
    keep: async () => {},
  }
  const ports = {
    log: SILENT_LOG,
    lanes: { ask: (_, question, done) => done(respond(question)) },
    newIdentity: () => ({ ...identity.now, id: 'new' }),
    describe: (next) => ({ ...next, host: 'self', clusterPort: 25672 }),
    identify: () => {},
    locate: async () => ok({ host: 'seed', clusterPort: 25672 }),
    resolves: async () => true,
  }
  const outcome = await new OwnMembership(ports, identity).join(SEED.name, 'disc')
  return { outcome, isWiped: identity.become.mock.calls.length > 0 }
}

test.each([
  ['has no leader', () => answer({ kind: 'unavailable', text: 'no leader' })],
  ['is down', () => UNREACHABLE],
  ['is stopped', () => fail({ kind: 'notRunning', text: '' })],
  ['has lost its disk', ({ expectedId }) => (expectedId === SEED.id ? UNREACHABLE : JOINED)],
])('a repeated join succeeds and keeps the data if the seed %s', async (_, respond) => {
  expect(await join(respond)).toEqual({ outcome: ok('alreadyMember'), isWiped: false })
})

test('a node that its cluster has forgotten joins again', async () => {
  expect(await join(() => JOINED)).toEqual({ outcome: ok('joined'), isWiped: true })
})

test('a first join needs the seed, and every join needs its cookie', async () => {
  expect((await join(() => UNREACHABLE, [])).outcome.ok).toBe(false)
  expect((await join(() => fail({ kind: 'cookieMismatch', text: '' }))).outcome.ok).toBe(false)
})

test('IMAGE-1: a standalone node joins a cluster that has its id under another name', async () => {
  const clone = answer({ kind: 'alreadyMember', members: [{ ...SEED, id: 'old' }], lineage: 0 })
  const respond = ({ payload }) => (JSON.parse(Buffer.from(payload)).formerId === 'old' ? clone : JOINED)
  expect(await join(respond, [])).toEqual({ outcome: ok('joined'), isWiped: true })
  expect(await join(respond), 'a renamed member').toEqual({ outcome: ok('alreadyMember'), isWiped: false })
})

test.each([[[]], [[SEED]]])('a copy of a running member is not told that it is a member', async (contacts) => {
  const listed = answer({ kind: 'alreadyMember', members: [{ ...SEED, id: 'old', name: 'rabbit@self' }], lineage: 0 })
  const respond = ({ asId }) => (asId === 'new' ? listed : fail({ kind: 'duplicate', isCertain: true, text: 'a copy' }))
  expect(await join(respond, contacts)).toMatchObject({ outcome: { error: { text: 'a copy' } }, isWiped: false })
})
