import { plainToTable } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { declareDroppedQueue } from '../arguments/dropped-queue.ts'
import {
  currentCluster,
  currentNodeUp,
  declareExchange,
  declareQueue,
  hare,
  mole,
  nodeDown,
  toQueue,
  vhost,
} from '../metadata.arbitrary.ts'
import { Partition } from './partition.arbitrary.ts'

const LIMITED = plainToTable({ 'x-max-length': 5 })
const onMole = (name, facts = {}) => declareQueue(name, { leader: mole, ...facts })
const remove = (name, facts = {}) => ({ kind: 'deleteQueue', vhost, name, force: true, ...facts })
const addVhost = (name) => ({ kind: 'addVhost', name, description: '', tags: [] })
const namesOf = ({ metadata }) => Array.from(metadata.queues(), ({ name }) => name)
const changesOf = ({ metadata }) => metadata.recentDefinitions().filter(({ command }) => command.kind === 'changeQueue')

function change(side, name, facts): void {
  const queue = side.queue(name)
  side.do({ kind: 'changeQueue', uid: queue.uid, name, arguments: queue.arguments, forgets: true, ...facts })
}

function swap(side, one, other): void {
  change(side, one, { name: 'spare' })
  change(side, other, { name: one })
  change(side, 'spare', { name: other })
}

describe("the losing side's change of a queue that both sides have", () => {
  test.each([
    ['a new name', { name: 'r', forgets: false }],
    ['new arguments', { arguments: LIMITED }],
    ['new arguments with the former ones', { arguments: LIMITED, forgets: false }],
  ])('gives it %s in one step, and only once', (_, facts) => {
    const partition = Partition.after(onMole('q'))
    const { won, lost } = partition
    change(lost, 'q', facts)
    const [merged] = partition.prepare().proposed
    expect(won.apply(merged).events.map(({ kind }) => kind)).toEqual(['queueChanged'])
    const { name, arguments: declared, former } = lost.queue('q')
    expect(won.queue('q')).toMatchObject({ name, arguments: declared, former })
    expect(won.metadata.evaluate(merged)).toEqual({ ok: true, value: { kind: 'done', changed: false } })
  })

  test.each([{ name: 'r' }, { arguments: LIMITED }])('removes what an operator has made it forget (%#)', (facts) => {
    const partition = Partition.after(onMole('q'))
    const { won, lost } = partition
    const name = facts.name ?? 'q'
    change(lost, 'q', { ...facts, forgets: false })
    partition.merge()
    change(lost, name, {})
    partition.merge()
    expect(won.queue(name).former).toMatchObject({ names: [], declarations: [] })
  })

  test("loses against the winning side's change", () => {
    const partition = Partition.after(declareQueue('q'))
    change(partition.won, 'q', { name: 'won' })
    partition.lost.do(currentNodeUp(hare, 2))
    change(partition.lost, 'q', { name: 'lost' })
    expect([partition.merge(), namesOf(partition.won)]).toEqual([false, ['won']])
  })

  test('is refused if this side would refuse its arguments', () => {
    const { won, lost } = Partition.after(onMole('q'))
    change(lost, 'q', { name: 'r' })
    const [merged] = changesOf(lost)
    const result = { ...merged.command.result, arguments: plainToTable({ 'x-max-length': -1 }) }
    expect(won.refuse({ ...merged, command: { ...merged.command, result } })).toMatchObject({ kind: 'invalidArgument' })
  })

  test('takes no former name from another queue', () => {
    const partition = Partition.after(onMole('q'))
    const { won, lost } = partition
    change(lost, 'q', { name: 'r', forgets: false })
    change(lost, 'r', { name: 's', forgets: false })
    const other = won.declareQueue('r')
    partition.merge()
    expect([won.queue('s').former.names, won.queue('r')]).toEqual([['q'], other])
  })

  test.each([
    ['is deleted if it waits for the losing side', mole, []],
    ['survives if the winning side can use it', hare, ['q']],
  ])('and its later deletion: the queue %s', (_, leader, expected) => {
    const partition = Partition.after(declareQueue('q', { leader }))
    partition.lost.do(currentNodeUp(hare, 2))
    change(partition.lost, 'q', { name: 'r' })
    partition.lost.do(remove('r'))
    partition.merge()
    expect(namesOf(partition.won)).toEqual(expected)
  })
})

describe('a merged rename to a name that is taken', () => {
  test('changes the arguments at once, and the name when it is free', () => {
    const partition = Partition.after(onMole('q'))
    const { won, lost } = partition
    change(lost, 'q', { name: 'r', arguments: LIMITED, forgets: false })
    won.declareQueue('r')
    partition.merge()
    expect(won.queue('q')).toMatchObject({ name: 'q', arguments: LIMITED, former: { names: [] } })
    expect(won.metadata.evaluate(changesOf(lost)[0])).toEqual({ ok: true, value: { kind: 'done', changed: false } })
    won.do(remove('r'))
    partition.merge()
    expect(won.queue('q')).toMatchObject({ name: 'r', former: { names: ['q'] } })
  })

  test('first completes the rename that frees the name', () => {
    const partition = Partition.after(onMole('a'), onMole('b'))
    const { won, lost } = partition
    change(lost, 'b', { name: 'c' })
    change(lost, 'a', { name: 'b' })
    won.declareQueue('c')
    partition.merge()
    won.do(remove('c'))
    partition.merge(changesOf(lost).slice(1))
    expect(['a', 'b', 'c'].map((name) => won.queue(name)?.uid)).toEqual([undefined, ...['b', 'c'].map(uidOn(lost))])
  })

  const uidOn = (side) => (name) => side.queue(name).uid

  test('swaps two queues whose earlier changes are merged already, and keeps their first arguments', () => {
    const partition = Partition.after(onMole('a', { arguments: LIMITED }), onMole('b', { arguments: LIMITED }))
    const { won, lost } = partition
    for (const name of ['a', 'b']) change(lost, name, { arguments: [] })
    partition.merge()
    swap(lost, 'a', 'b')
    partition.merge()
    for (const name of ['a', 'b']) {
      expect(won.queue(name)).toMatchObject({ uid: lost.queue(name).uid, former: lost.queue(name).former })
    }
  })

  test('swaps the dropped messages and the recorded bindings too', () => {
    const retaining = { arguments: plainToTable({ 'x-retain-dropped': 1000 }) }
    const partition = Partition.after(declareExchange('x'), onMole('a', retaining), onMole('b', retaining))
    const { won, lost } = partition
    won.do(currentNodeUp(mole, 2, [hare]))
    for (const name of ['a', 'b']) {
      won.do(declareDroppedQueue(won.queue(name)))
      won.bind('x', toQueue(name), `first ${name}`)
    }
    const dropped = ['amq.dropped.a', 'amq.dropped.b']
    const before = dropped.map(uidOn(won))
    swap(lost, 'a', 'b')
    partition.merge()
    expect(dropped.map(uidOn(won))).toEqual(before.toReversed())
    const bindings = won.metadata.recentDefinitions().filter(({ command }) => command.kind === 'bind')
    expect(bindings.map(({ command }) => `${command.routingKey}: ${command.destination.name}`).sort()).toEqual([
      'first a: b',
      'first b: a',
    ])
  })

  test('waits if a client has taken the temporary name of a swap, and so do later renames', () => {
    const partition = Partition.after(onMole('a'), onMole('b'), onMole('c'))
    const { won, lost } = partition
    for (const name of ['a', 'b']) won.declareQueue(`renaming ${won.queue(name).uid}`)
    const before = namesOf(won)
    swap(lost, 'a', 'b')
    partition.merge()
    lost.do(remove('a'))
    change(lost, 'c', { name: 'a' })
    partition.merge(changesOf(lost).slice(-1))
    expect(namesOf(won)).toEqual(before)
  })
})

describe('a queue that only the losing side has declared and changed', () => {
  function declaredAndRenamed() {
    const partition = Partition.after()
    const { lost } = partition
    lost.do(onMole('q', { user: 'al' }))
    const declared = lost.metadata.recentDefinitions()
    change(lost, 'q', { name: 'r', arguments: LIMITED, forgets: false })
    return { partition, declared, won: partition.won }
  }

  test('is declared with its user and former name', () => {
    const { partition, won } = declaredAndRenamed()
    partition.merge()
    expect(won.queue('q')).toMatchObject({ name: 'r', arguments: LIMITED, declaredBy: 'al', leader: mole })
  })

  test('stays one queue if another node has merged it under its first name', () => {
    const { partition, declared, won } = declaredAndRenamed()
    partition.merge(declared)
    const { uid } = won.queue('q')
    partition.merge()
    expect([...won.metadata.queues()]).toMatchObject([{ uid, name: 'r' }])
  })

  test('stays one queue if its declaration and its change come from a node that does not link them', () => {
    const { partition, declared, won } = declaredAndRenamed()
    partition.merge(declared)
    partition.merge(changesOf(partition.lost).map((merged) => ({ ...merged, seen: merged.seen.slice(-1) })))
    expect(namesOf(won)).toEqual(['r'])
  })

  test("does not change the winning side's new queue of its first name", () => {
    const { partition, won } = declaredAndRenamed()
    const own = won.declareQueue('q')
    partition.merge()
    expect([won.queue('q'), namesOf(won)]).toEqual([own, ['q', 'r']])
  })

  test('is not declared again after the winning side has deleted it', () => {
    const { partition, won } = declaredAndRenamed()
    partition.merge()
    won.do(remove('r'))
    expect([partition.merge(), namesOf(won)]).toEqual([false, []])
  })

  test('is passed on with its declaration if the winning side loses later', () => {
    const { partition, won } = declaredAndRenamed()
    partition.merge()
    expect(changesOf(won).map(({ command }) => command.result)).toEqual([changesOf(partition.lost)[0].command.result])
  })

  test('replaces the queue that it has replaced on the losing side', () => {
    const partition = Partition.after(onMole('q'))
    const { won, lost } = partition
    lost.do(remove('q'))
    lost.do(onMole('q'))
    change(lost, 'q', { name: 'r', forgets: false })
    partition.merge()
    expect(namesOf(won)).toEqual(['r'])
  })

  test('is declared although a recent queue that gave up the name was changed after it', () => {
    const whole = currentCluster([hare, mole])
    whole.do(onMole('q'))
    const partition = new Partition(whole)
    const { won, lost } = partition
    change(lost, 'q', { name: 'older' })
    lost.do(onMole('q'))
    change(lost, 'q', { arguments: LIMITED })
    change(lost, 'older', { name: 'oldest' })
    for (let node = 0; node < 2; node += 1) {
      partition.merge()
      expect([...won.metadata.queues()]).toMatchObject([
        { name: 'oldest', uid: lost.queue('oldest').uid, arguments: [] },
        { name: 'q', arguments: LIMITED },
      ])
    }
  })

  test('is not mistaken for an older queue whose name it has taken', () => {
    const partition = Partition.after(onMole('q'))
    const { won, lost } = partition
    const older = won.queue('q')
    change(lost, 'q', { name: 'older' })
    lost.do(onMole('newer'))
    change(lost, 'newer', { name: 'q', arguments: LIMITED })
    partition.merge(changesOf(lost).slice(-1))
    expect(won.queue('q')).toEqual(older)
  })
})

describe("the losing side's deletion", () => {
  test('and redeclaration of a queue leaves the queue that the winning side uses', () => {
    const partition = Partition.after(declareQueue('q'))
    const used = partition.won.queue('q')
    partition.lost.do(remove('q'))
    partition.lost.do(onMole('q'))
    expect([partition.merge(), partition.won.queue('q')]).toEqual([false, used])
  })

  test.each([
    ['deletes a vhost whose queues wait for that side', mole, false],
    ['leaves a vhost with a queue that the winning side can use', hare, true],
  ])('%s', (_, leader, survives) => {
    const partition = Partition.after(addVhost('shop'), declareQueue('q', { vhost: 'shop', leader }))
    partition.lost.do({ kind: 'deleteVhost', name: 'shop' })
    partition.merge()
    expect(partition.won.metadata.vhost('shop') !== undefined).toBe(survives)
  })

  test('of an exchange ignores a queue and a vhost of the same name that are in use', () => {
    const namesakes = [addVhost('x'), declareQueue('x'), declareQueue('q', { vhost: 'x' })]
    const partition = Partition.after(...namesakes, declareExchange('x'))
    partition.lost.do({ kind: 'deleteExchange', vhost, name: 'x', ifUnused: false })
    partition.merge()
    expect(partition.won.hasExchange('x')).toBe(false)
  })

  test('leaves a queue that has run on the winning side since the partition', () => {
    const partition = Partition.after(onMole('q'))
    partition.lost.do(remove('q'))
    partition.won.do(currentNodeUp(mole, 2, [hare]))
    partition.won.do(nodeDown(mole, 2))
    expect([partition.merge(), namesOf(partition.won)]).toEqual([false, ['q']])
  })

  test.each([
    [0, []],
    [1, ['q']],
  ])('by uid deletes only the queue with that uid (%#)', (offset, expected) => {
    const { won, lost } = Partition.after(onMole('q'))
    const { uid } = lost.queue('q')
    lost.do(remove('q', { uid }))
    const [merged] = lost.metadata.recentDefinitions()
    won.do({ ...merged, command: remove('q', { uid: uid + offset }) })
    expect(namesOf(won)).toEqual(expected)
  })
})

test("the losing side's pause of a queue is merged with its time", () => {
  const partition = Partition.after(onMole('q'))
  partition.lost.do({ kind: 'setQueuePaused', vhost, name: 'q', pausedAtMs: 7 })
  partition.merge()
  expect(partition.won.queue('q').pausedAtMs).toBe(7)
})

test('a command that defines nothing is not merged', () => {
  const { won } = Partition.after()
  const merged = { kind: 'mergeDefinition', command: nodeDown(hare, 1), seen: ['lost 1'], isRecreated: false, side: [] }
  expect([won.do(merged).changed, won.metadata.member(hare).running]).toEqual([false, true])
})
