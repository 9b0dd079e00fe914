import { fail } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { LEADERLESS, OUTRANKED, ScriptedNode, STANDBY, voters } from '../../test-support/scripted-node.ts'
import { MEMBERSHIP } from '../protocol/membership-messages.ts'
import { POSITION } from '../protocol/partition-messages.ts'
import { PROMOTE, SITE_VIEW } from '../protocol/promotion-messages.ts'
import { SitePromotion } from './site-promotion.ts'

const OWN = { lineage: 5, isCutOff: false, term: 2, index: 10, voters: [] }
const VIEW = { site: 'west', name: 'rabbit@b', standing: 'standby', promotions: 0, position: OWN, answering: [] }
const LONGER = { ...VIEW, position: { ...OWN, index: 11 } }
const FORCED = { isForced: true, isDryRun: false }
const OPERATOR = { user: 'alice', protocol: 'http', address: '10.0.0.1', connection: '', client: '' }
const EXITED = { isUp: false, isRefusing: true }
const STARTED = { isUp: true, isRunning: false }
const SWITCHED_OVER = { members: { a: { isStandby: false }, c: { isStandby: true } }, sites: { primary: 'west' } }

/** `a` and `b` are the standby site, and `c` is the primary site. Only `a` is up. */
function standbySite(...changes) {
  const node = new ScriptedNode(
    LEADERLESS,
    voters('c', 'ab'),
    { members: { a: STANDBY, b: STANDBY }, peers: { b: EXITED, c: EXITED } },
    ...changes,
  )
  const promotion = new SitePromotion(node.host, () => OWN)
  const request = () => {
    const results = []
    promotion.request(FORCED, (result) => results.push(result.ok ? result.value : result.error))
    node.after(0)
    return results
  }
  return { node, promotion, request }
}

test.each([
  ['the primary site is lost', 'promoted', {}],
  ['the site was promoted before', 'promoted', { sites: { promotions: 1 } }],
  ['the primary node is only starting', 'promoted', { peers: { c: STARTED } }],
  ['the primary node is outranked', 'promoted', { peers: { c: { isUp: true, knownPromotions: 1 } } }],
  ['the voters are lost after a switchover', 'promoted', SWITCHED_OVER],
  ['the votes can move after a switchover', 'unavailable', { ...SWITCHED_OVER, peers: { c: STARTED } }],
  ['the node is in the primary site', 'notStandby', { members: { a: { isStandby: false } } }],
  ['the primary site is outranked', 'unavailable', { ...OUTRANKED, members: { a: { isStandby: false } } }],
  ['the node is a ram node', 'noDiscNode', { self: { role: 'ram' }, sites: { promotions: 1 } }],
  ['the log is incomplete', 'noDiscNode', { replica: { isWhole: false } }],
  ['the log does not list the node', 'noDiscNode', { members: { a: null } }],
  ['the node is following a promotion', 'unavailable', { replica: { isWhole: false }, sites: { promotions: 1 } }],
  ['the log is being replayed', 'unavailable', { replica: { appliedIndex: 9 } }],
  ['a first heartbeat may still arrive', 'unavailable', { peers: { c: { isRefusing: false } } }],
])('if %s, a forced promotion ends as %s', (_, kind, change) => {
  const { node, request } = standbySite(change)

  expect(request()).toMatchObject([{ kind }])
  expect(node.host.promoteSite).toHaveBeenCalledTimes(kind === 'promoted' ? 1 : 0)
})

test.each([
  ['its operator', OPERATOR, OPERATOR],
  ['no operator if the request has a malformed one', { user: 1 }, undefined],
])('a promotion names %s', (_, actor, named) => {
  const { node, promotion } = standbySite()
  promotion.request({ ...FORCED, actor }, () => {})
  node.after(0)

  expect(node.host.promoteSite).toHaveBeenCalledWith(expect.any(Number), ['b'], { actor: named })
})

test.each([
  [29_999, 'unavailable'],
  [30_000, 'promoted'],
])('%i ms after a node was outranked, its promotion ends as %s (PROMOTE-5)', (ms, kind) => {
  const { node, promotion, request } = standbySite()
  promotion.tick(node.after(0))
  node.set(OUTRANKED)
  promotion.tick(node.after(1000))
  promotion.tick(node.after(ms))

  expect(request()).toMatchObject([{ kind }])
})

test.each([
  ['cookieMismatch', { kind: 'primaryAnswers', nodes: ['rabbit@c'], mismatch: 'unauthenticated' }],
  ['versionMismatch', { kind: 'primaryAnswers' }],
  ['unreachable', { kind: 'promoted' }],
])('a primary node that has refused a handshake is asked again, and fails with %s (PROMOTE-3)', (kind, expected) => {
  const { node, request } = standbySite({ peers: { c: { mismatch: 'unauthenticated' } } })
  const results = request()
  node.respond(MEMBERSHIP, fail({ kind }))

  expect(results).toMatchObject([expected])
})

test('one running node of the other site that responds prevents the promotion (PROMOTE-3)', () => {
  const { node, request } = standbySite({ members: { d: {} }, peers: { c: { isUp: true }, d: {} } })
  const results = request()
  node.answer(POSITION)
  node.answer(POSITION, OWN)

  expect(results).toEqual([{ kind: 'primaryAnswers', nodes: ['rabbit@d'] }])
})

test.each([
  ['a member has an equal log', 'promoted', { b: { isUp: true } }, VIEW],
  ['a member does not respond', 'unavailable', { b: STARTED }, undefined],
  ['a member is changing its role', 'unavailable', { b: STARTED }, { ...VIEW, standing: 'changing' }],
  ['a member was promoted', 'alreadyPromoted', { b: STARTED }, { ...VIEW, standing: 'primary', promotions: 1 }],
  ['a non-member does not respond', 'promoted', { x: STARTED }, undefined],
  ['a non-member of another site has a longer log', 'promoted', { x: STARTED }, { ...LONGER, site: 'east' }],
])('if %s, the promotion of the site ends as %s', (_, kind, peers, view) => {
  const { node, request } = standbySite({ peers })
  const results = request()
  node.answer(SITE_VIEW, view)

  expect(results).toMatchObject([{ kind }])
})

test('the request is forwarded to the node with the longest log (PROMOTE-4)', () => {
  const { node, request } = standbySite({ peers: { b: STARTED } })
  request()
  node.answer(SITE_VIEW, LONGER)

  expect(node.pending(PROMOTE)).toMatchObject([{ to: 'b', question: FORCED }])
})

test('a forwarded request is not forwarded again', () => {
  const { node } = standbySite({ peers: { b: STARTED } })
  const responses = node.receive(PROMOTE, FORCED)
  node.after(0)
  node.answer(SITE_VIEW, LONGER)

  expect(responses).toMatchObject([fail({ kind: 'unavailable' })])
})

describe('the report of a promotion', () => {
  test.each([
    [{ lastChange: { isPlanned: true } }, false],
    [{ primary: 'west', lastChange: { isPlanned: true } }, true],
    [{ primary: 'west' }, false],
  ])('says whether the sites %j have switched over', (sites, isSwitchedOver) => {
    expect(standbySite({ sites }).request()).toMatchObject([{ report: { isSwitchedOver } }])
  })

  test('counts the down and empty queues of the dry run, and names at most 100', () => {
    const before = { name: 'uncovered', vhost: 'other', durable: true, leader: 'c' }
    const dryRun = () => [{ queues: [{ before, after: { leader: 'b', state: 'down' } }] }]
    const [{ report }] = standbySite({ metadata: { queues: () => Array(101).fill(before), dryRun } }).request()

    expect(report).toMatchObject({ downQueueCount: 101, emptyQueueCount: 101 })
    expect(report.emptyQueues).toHaveLength(100)
  })

  test.each([
    ['the most recent lag', 1, 700],
    ['no lag of another assignment', 2, undefined],
  ])('has %s', (_, assignedAt, expected) => {
    const { node, request } = standbySite({
      peers: { b: STARTED },
      host: { readLag: (done) => done({ assignedAt, confirmedBeforeMs: 500 }) },
    })
    const results = request()
    node.answer(SITE_VIEW, { ...VIEW, lag: { assignedAt, confirmedBeforeMs: 700 } })

    expect(results[0].report.confirmedBeforeMs).toBe(expected)
  })
})
