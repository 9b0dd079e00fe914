// Splits into up to four sides that merge in any order. A grant that any side has revoked must be gone in the end.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { currentCluster, declareQueue, hare, mole, Replica } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { settle } from './partition.arbitrary.ts'

const [name, vhost] = ['al', 'shop']
const WAVES = [/^(delete|clear)/, /^addVhost/, /^addUser/, /^setPermissions/]

/** Each password, tag and pattern is granted only once, so its name identifies the grant. */
const CHANGES = {
  addUser: (id) => ({ kind: 'addUser', name, passwordHash: `password ${id}`, tags: [`tag${id}`] }),
  deleteUser: () => ({ kind: 'deleteUser', name }),
  changePassword: (id) => ({ kind: 'changePassword', name, passwordHash: `password ${id}` }),
  setTags: (id) => ({ kind: 'setUserTags', name, tags: [`tag${id}`] }),
  grant: (id) => ({ kind: 'setPermissions', user: name, vhost, configure: '', write: '', read: `^queue${id}$` }),
  clear: () => ({ kind: 'clearPermissions', user: name, vhost }),
  addVhost: () => ({ kind: 'addVhost', name: vhost, description: '', tags: [] }),
  deleteVhost: () => ({ kind: 'deleteVhost', name: vhost }),
  useVhost: () => declareQueue('orders', { vhost, leader: hare }),
}

class Sides {
  sides = [currentCluster([hare, mole])]
  revoked = new Set()
  #serial = 0

  constructor(before) {
    for (const change of before) this.change(0, change)
    settle(this.sides[0])
  }

  accessOn({ metadata }) {
    const user = metadata.user(name)
    const read = new RegExp(metadata.permission(name, vhost)?.read || '^$')
    const queues = Array.from({ length: this.#serial }, (_, id) => `queue${id + 1}`).filter((queue) => read.test(queue))
    return user === undefined ? [] : [user.passwordHash, ...user.tags, ...queues]
  }

  change(at, kind) {
    const side = this.sides[at % this.sides.length]
    const before = this.accessOn(side)
    this.#serial += 1
    side.apply(CHANGES[kind](this.#serial))
    for (const grant of before) if (!this.accessOn(side).includes(grant)) this.revoked.add(grant)
  }

  split(at) {
    const whole = this.sides[at % this.sides.length]
    this.#serial += 1
    const part = Object.assign(new Replica(), { index: whole.index, name: `side ${this.#serial}` })
    part.metadata = Metadata.restore(whole.metadata.snapshot())
    part.do({ kind: 'startLineage', lineage: 100 + this.#serial, node: mole, forgotten: [] })
    this.sides.push(part)
  }

  merge(from, into) {
    if (this.sides.length === 1) return
    const [{ metadata: lost }] = this.sides.splice(from % this.sides.length, 1)
    const winner = this.sides[into % this.sides.length]
    winner.metadata = Metadata.restore(winner.metadata.snapshot())
    const prepare = () => winner.metadata.prepareMerge(lost.recentDefinitions(), lost.mergeOrigin())
    for (const _node of ['first', 'second']) {
      const { proposed } = prepare()
      for (const wave of WAVES) for (const each of proposed) if (wave.test(each.command.kind)) winner.apply(each)
      for (const each of prepare().revocations) winner.apply(each)
    }
  }

  /** The revoked grants that the only remaining side has. */
  restored() {
    return this.accessOn(this.sides[0]).filter((grant) => this.revoked.has(grant))
  }
}

function run(before, steps) {
  const sides = new Sides(before)
  for (const [action, ...rest] of steps) sides[action](...rest)
  return sides
}

const WITH_ACCESS = ['addVhost', 'addUser', 'grant']
const changes = (at, kinds) => kinds.map((kind) => ['change', at, kind])

test.each([
  ['a password', [], ['addUser'], ['changePassword'], [], ['setTags', 'setTags']],
  [
    'a password that the third side never had',
    WITH_ACCESS,
    ['changePassword'],
    ['changePassword'],
    ['changePassword'],
    [],
  ],
  ['a tag', WITH_ACCESS, ['setTags'], ['setTags'], ['changePassword'], []],
  ["a recreated user's permission", ['addVhost'], ['addUser', 'grant'], ['deleteUser', 'addUser'], [], []],
  ["a recreated vhost's permission", ['addUser'], ['addVhost', 'grant'], ['deleteVhost', 'addVhost'], [], []],
  ["the third side's own password", WITH_ACCESS, ['setTags'], [], ['changePassword'], []],
])('MERGE-6: %s stays revoked after two merges', (_, before, shared, onFirst, onThird, onWinner) => {
  const sides = run(before, [
    ['split', 0],
    ...changes(0, shared),
    ['split', 0],
    ...changes(2, onFirst),
    ...changes(1, onThird),
    ...changes(0, onWinner),
    ['merge', 2, 1],
    ['merge', 1, 0],
  ])
  expect(sides.revoked.size).toBeGreaterThan(0)
  expect(sides.restored()).toEqual([])
})

test('MERGE-6: a vhost that both sides of a merge have deleted loses its permissions on a third side', () => {
  const steps = [['split', 0], ...changes(1, ['addVhost', 'deleteVhost']), ...changes(0, ['addVhost', 'grant'])]
  const sides = run(
    ['addUser'],
    [...steps, ['split', 0], ['change', 2, 'deleteVhost'], ['merge', 2, 1], ['merge', 1, 0]],
  )
  expect(sides.revoked.size).toBe(1)
  expect(sides.restored()).toEqual([])
})

test('MERGE-6: a recreated vhost reaches a side that never had it, through a side that never had it', () => {
  const steps = [['split', 0], ['split', 0], ...changes(2, ['addVhost', 'deleteVhost', 'addVhost', 'grant'])]
  const sides = run(['addUser'], [...steps, ['merge', 2, 1], ['merge', 1, 0]])
  expect(sides.sides[0].metadata.permission(name, vhost)).toBeDefined()
})

test("MERGE-6: a second node does not grant permissions in the winning side's recreated vhost", () => {
  const recreation = ['deleteVhost', 'addVhost']
  const sides = run(WITH_ACCESS, [
    ['split', 0],
    ...changes(0, recreation),
    ...changes(1, [...recreation, 'grant']),
    ['merge', 1, 0],
  ])
  expect(sides.sides[0].metadata.permission(name, vhost)).toBeUndefined()
})

test('MERGE-6: recording a deletion does not repeat an earlier recreation of the vhost on a third side', () => {
  const sides = run(WITH_ACCESS, changes(0, ['deleteVhost', 'addVhost']))
  for (const [action, ...rest] of [
    ['split', 0],
    ['split', 0],
    ['change', 2, 'deleteVhost'],
  ])
    sides[action](...rest)
  sides.sides[1].do(declareQueue('used', { vhost, leader: mole }))
  sides.merge(2, 1)
  const { proposed } = sides.sides[0].metadata.prepareMerge(
    sides.sides[1].metadata.recentDefinitions(),
    sides.sides[1].metadata.mergeOrigin(),
  )
  expect(proposed.filter(({ command }) => command.kind === 'addVhost')).toMatchObject([{ isRecreated: false }])
})

test('MERGE-6: deleting a vhost revokes its grants after they were merged into another vhost of its name', () => {
  const steps = [['split', 0], ...changes(1, ['addVhost']), ...changes(0, ['addVhost', 'grant']), ['split', 0]]
  const sides = run(['addUser'], [...steps, ['change', 2, 'deleteVhost'], ['merge', 0, 0], ['merge', 1, 0]])
  expect(sides.revoked.size).toBe(1)
  expect(sides.restored()).toEqual([])
})

test.each([
  ['stays if the others changed only the password', ['changePassword'], ['changePassword'], 1],
  ['goes if the first losing side has set the tags', ['setTags', 'changePassword'], ['changePassword'], 0],
  ['goes if the first winning side has set the tags', ['changePassword'], ['setTags', 'changePassword'], 0],
])("MERGE-6: after two merges, a third side's new tag %s", (_, onFirst, onSecond, count) => {
  const steps = [['split', 0], ['split', 0], ...changes(2, onFirst), ...changes(1, onSecond), ['change', 0, 'setTags']]
  const sides = run(WITH_ACCESS, [...steps, ['merge', 2, 1], ['merge', 1, 0]])
  expect(sides.sides[0].metadata.user(name).tags).toHaveLength(count)
})

test("MERGE-6: no password remains if each side has learned that the other's was replaced", () => {
  const twoPasswords = [['split', 0], ...changes(0, ['changePassword']), ...changes(1, ['changePassword'])]
  const replaced = [['split', 0], ['split', 1], ...changes(2, ['changePassword']), ...changes(3, ['changePassword'])]
  const sides = run(WITH_ACCESS, [...twoPasswords, ...replaced, ['merge', 3, 0], ['merge', 2, 1], ['merge', 1, 0]])
  expect(sides.sides[0].metadata.user(name).passwordHash).toBe('')
})

test('MERGE-2: no order of splits and merges restores access', async () => {
  const side = fc.nat(3)
  const kind = fc.constantFrom(...Object.keys(CHANGES))
  const phase = fc.array(fc.tuple(fc.constant('change'), side, kind), { maxLength: 6 })
  const split = fc.tuple(fc.constant('split'), side)
  const merge = fc.tuple(fc.constant('merge'), side, side)
  const withChanges = (step) => fc.tuple(step, phase).map(([first, rest]) => [first, ...rest])
  const splits = fc.array(withChanges(split), { minLength: 1, maxLength: 3 })
  const merges = fc.array(withChanges(merge), { minLength: 3, maxLength: 3 })
  await fc.assert(
    fc.property(fc.subarray(WITH_ACCESS), splits, merges, (before, first, second) => {
      expect(run(before, [...first, ...second].flat()).restored()).toEqual([])
    }),
  )
}, 60_000)
