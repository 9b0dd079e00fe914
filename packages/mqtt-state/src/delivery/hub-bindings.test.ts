import { describe, expect, test, vi } from 'vitest'
import { FakeNode, SPACE, UNAVAILABLE } from '../../test-support/fake-node.ts'
import { HubBindings } from './hub-bindings.ts'

const TIMED_OUT = { kind: 'timedOut', subject: expect.any(String) }
const REFUSED = { kind: 'notFound' }

function open(space = SPACE) {
  const node = new FakeNode()
  const bindings = new HubBindings(node.broker, space, { deliver: () => {} })
  const installed = vi.spyOn(node.metadata.router, 'setLocalSubscriptions')
  /** The returned array receives the outcome. */
  function request(...filters: string[]) {
    const outcome = []
    for (const filter of filters) bindings.acquire(filter)
    bindings.whenBound(filters, (error) => outcome.push(error ?? 'bound'))
    return outcome
  }
  function bind(...filters: string[]) {
    const outcome = request(...filters)
    node.settle()
    return outcome
  }
  function unbind(...filters: string[]) {
    const outcome = []
    for (const filter of filters) bindings.release(filter)
    bindings.whenUnbound(() => outcome.push(node.bindingKeys))
    node.settle()
    return outcome
  }
  function repair() {
    bindings.repair()
    node.settle()
  }
  const takeChanges = () =>
    node.proposals
      .splice(0)
      .flatMap(({ changes }) => (changes ? [changes.map(({ kind, routingKey }) => `${kind} ${routingKey}`)] : []))
  const setAlone = (servesAlone: boolean) => Object.assign(node.broker.metadata, { servesAlone })
  const local = () => installed.mock.lastCall?.[1]
  return { node, bindings, request, bind, unbind, repair, takeChanges, setAlone, local }
}

test('one change is in progress at a time, and the next has all that was requested meanwhile (HUB-1)', () => {
  const { node, bind, takeChanges } = open()
  bind('first')
  takeChanges()
  node.isStalled = true
  const outcomes = [bind('x'), bind('y'), bind('x', 'z')]
  node.resume(true)
  expect(outcomes).toEqual([['bound'], [], []])
  node.resume()
  expect([outcomes.flat(), takeChanges()]).toEqual([Array(3).fill('bound'), [['bind x'], ['bind y', 'bind z']]])
  node.pass(100)
  expect([node.time.pendingTimers, node.consumers]).toMatchObject([0, [{ connectionId: 'a:1:1' }]])
})

test('a filter that is requested again during its change causes no further proposal', () => {
  const { node, bind, bindings } = open()
  node.isStalled = true
  const outcomes = [bind('x'), bind('x')]
  node.resume()
  expect(node.proposals.map(({ kind }) => kind)).toEqual(['declareQueue', 'changeBindings'])
  for (const filter of ['x', 'x', 'unknown']) bindings.release(filter)
  expect(bindings.isUnused).toBe(false)
  node.settle()
  expect([outcomes, node.bindingKeys, bindings.isUnused]).toEqual([[['bound'], ['bound']], [], true])
})

test('a delayed removal does not remove a later binding of the same filter (HUB-2)', () => {
  const { node, bind, unbind } = open()
  bind('x')
  unbind('x')
  const removal = node.proposals.at(-1)
  bind('x')
  node.commit(removal)
  expect(node.bindingKeys).toEqual(['x'])
})

test('a filter that is released before or during its change is left without a binding', () => {
  const { node, bindings, request, bind, takeChanges } = open()
  const early = request('x')
  bindings.release('x')
  node.settle()
  expect([early, node.proposals]).toEqual([['bound'], []])
  node.isStalled = true
  const late = bind('y')
  bindings.release('y')
  node.resume()
  expect([late, takeChanges()]).toEqual([['bound'], [['bind y'], ['unbind y']]])
})

test('large changes are split, and an unsubscribe waits for the last part', () => {
  const { bind, unbind, takeChanges } = open()
  const filters = Array.from({ length: 801 }, (_, i) => `${i}`.padEnd(58, 'x')) // A binding counts 500 bytes.
  expect([bind(...filters), unbind(...filters)]).toEqual([['bound'], [[]]])
  expect(takeChanges().map(({ length }) => length)).toEqual([800, 1, 800, 1])
})

test('the filter in the arguments of an exact binding counts towards the size of a change', () => {
  const { bind, takeChanges } = open()
  bind(...Array.from({ length: 9 }, (_, i) => `${i}`.padEnd(50_000, 'x')))
  expect(takeChanges().map(({ length }) => length)).toEqual([8, 1])
})

test('a failure answers all waiting callers, and the next unsubscribe repeats the changes', () => {
  const { node, bind, unbind } = open()
  bind('x', 'y', 'z')
  Object.assign(node, { isStalled: true, refusal: REFUSED })
  const outcomes = [unbind('x'), unbind('y'), bind('new')]
  node.resume()
  expect(outcomes).toEqual([[['x', 'y', 'z']], [['x', 'y', 'z']], [REFUSED]])
  node.refusal = undefined
  expect(unbind()).toEqual([['z', 'new']])
})

test('an unsubscribe that arrives during another change waits for its own', () => {
  const { node, bind, unbind } = open()
  bind('x')
  node.isStalled = true
  bind('y')
  const outcome = unbind('x')
  node.resume()
  expect(outcome).toEqual([['y']])
})

test('a repair restores only the binding that an operator has removed', () => {
  const { node, bind, repair, takeChanges } = open()
  bind('x/+', 'y')
  takeChanges()
  node.commit({ kind: 'unbind', ...[...node.metadata.bindings('/')][1] })
  repair()
  repair()
  expect(takeChanges()).toEqual([['bind y']])
  expect(node.bindingKeys).toEqual(['x.*', 'y'])
})

test.each(['is not known yet', 'refuses the consumer'])('the first change is repeated if the queue %s', (reason) => {
  const { node, bind } = open()
  const refusing = { consume: (_options, done) => done({ ok: false }) }
  if (reason === 'is not known yet') vi.spyOn(node.metadata, 'queue').mockReturnValueOnce(undefined)
  else vi.spyOn(node.broker.directory, 'get').mockReturnValueOnce(refusing)
  const outcome = bind('x')
  expect([outcome, node.bindingKeys]).toEqual([[], []])
  node.pass(100)
  expect([outcome, node.bindingKeys, node.consumers.length]).toEqual([['bound'], ['x'], 1])
})

describe('a close', () => {
  test('answers all waiting and later callers, and releases the queue once', () => {
    const { node, bindings, bind, unbind } = open()
    bind('x', 'y')
    node.isStalled = true
    const outcomes = [bind('new'), unbind('x')]
    bindings.close()
    bindings.close()
    expect([...outcomes, bind('y'), unbind('y')]).toEqual([[TIMED_OUT], [['x', 'y']], [TIMED_OUT], [['x', 'y']]])
    expect([node.time.pendingTimers, node.broker.releaseOwner.mock.calls.length]).toEqual([0, 1])
  })

  test('during the declaration releases the queue again, and binds nothing', () => {
    const { node, bindings, bind } = open()
    node.isStalled = true
    bind('x')
    bindings.close()
    bindings.release('x')
    node.resume()
    node.pass(1_000)
    expect([node.consumers, node.proposals.length, node.broker.releaseOwner.mock.calls.length]).toEqual([[], 1, 2])
    expect(bindings.isUnused).toBe(true)
  })
})

describe('without a metadata quorum', () => {
  test('a binding outlasts its users, and an unsubscribe does not wait (HUB-3)', () => {
    const { node, bindings, bind, unbind, repair, setAlone } = open()
    bind('x', 'y')
    node.isStalled = true
    bind('waiting')
    bindings.release('y')
    setAlone(true)
    expect(unbind('x')).toEqual([['x', 'y']])
    node.resume()
    expect(node.bindingKeys).toEqual(['x', 'waiting'])
    setAlone(false)
    repair()
    expect(node.bindingKeys).toEqual(['waiting'])
  })

  test('a released local filter leaves the hub unused', () => {
    const { bindings, bind, unbind, setAlone, local } = open()
    setAlone(true)
    bind('x')
    unbind('x')
    expect([bindings.isUnused, local()]).toEqual([true, undefined])
  })

  test('a local filter uses the queue of the hub, and ends once all nodes have it (HUB-4)', () => {
    const { node, bind, setAlone, local } = open()
    bind('old')
    setAlone(true)
    expect([bind('x'), local().queue.name, node.consumers.length]).toEqual([['bound'], node.consumers[0].name, 1])
    setAlone(false)
    node.pass(300)
    expect([node.bindingKeys, local(), node.time.pendingTimers]).toEqual([['old', 'x'], undefined, 0])
  })

  test('a local filter moves to the queue of the hub before that is bound', () => {
    const { node, bind, setAlone, local } = open()
    setAlone(true)
    bind('x')
    setAlone(false)
    node.isStalled = true
    node.pass(100)
    node.resume(true)
    expect([local().queue, node.bindingKeys]).toEqual([node.metadata.queue('/', node.consumers[1].name), []])
  })

  test('a waiting request binds locally only the filters that have users and no binding', () => {
    const { node, bindings, bind, setAlone, local } = open()
    bind('old')
    node.isStalled = true
    bind('bound')
    const outcome = bind('bound', 'left', 'new')
    node.resume(true)
    bindings.release('left')
    setAlone(true)
    node.pass(100)
    expect([outcome, ['bound', 'left', 'new'].filter((each) => local().filters.get(each))]).toEqual([
      ['bound'],
      ['new'],
    ])
  })

  test.each([
    ['is refused waits for the next repair', REFUSED, []],
    ['times out is repeated at once', UNAVAILABLE, ['x']],
  ])('the change of a local filter that %s', (_, refusal, keys) => {
    const { node, bind, setAlone, repair } = open()
    setAlone(true)
    bind('x')
    setAlone(false)
    node.refusal = refusal
    node.pass(25_000)
    node.refusal = undefined
    node.pass(1_000)
    expect(node.bindingKeys).toEqual(keys)
    repair()
    node.pass(100)
    expect(node.bindingKeys).toEqual(['x'])
  })

  test('a filter of a missing exchange is refused', () => {
    const { bind, setAlone } = open({ ...SPACE, exchange: 'missing' })
    setAlone(true)
    expect(bind('x')).toEqual([{ kind: 'notFound', entity: 'exchange', name: 'missing', vhost: '/' }])
  })

  test('a close removes the local filters and their queue', () => {
    const { node, bindings, bind, setAlone, local } = open()
    setAlone(true)
    bind('x')
    bindings.close()
    expect([local(), node.broker.directory.closeUnlisted.mock.calls.length]).toEqual([undefined, 1])
  })
})

test('a megabyte of filters is bound and unbound completely, in commands of less than 600 kB', () => {
  const { node, bind, unbind } = open()
  const filters = Array.from({ length: 16 }, (_, i) => `${i}`.padEnd(65_000, 'x'))

  expect(bind(...filters)).toEqual(['bound'])
  expect(unbind(...filters)).toEqual([[]])

  for (const command of node.proposals) expect(JSON.stringify(command).length).toBeLessThan(600_000)
})
