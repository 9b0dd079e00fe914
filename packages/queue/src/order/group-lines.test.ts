import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { range } from '../../test-support/test-queue.ts'
import { GroupLines, type Holder } from './group-lines.ts'

const HOLDER = { isActive: true } as Holder

function lineOf(count: number): GroupLines {
  const lines = new GroupLines()
  for (const index of range(1, count)) lines.add(index, 7)
  return lines
}

function drain(lines: GroupLines): number[] {
  const delivered: number[] = []
  for (let group = lines.next(); group !== undefined; group = lines.next()) {
    delivered.push(group.first)
    lines.handOut(group, HOLDER)
  }
  return delivered
}

/** Applies each operation to the lines and to a list. A message that is `apart` is out, but not at a consumer. */
class Model {
  readonly lines = new GroupLines()
  messages: { index: number; key: number; state: string }[] = []
  last = 0

  get deliverable() {
    const blocked = this.messages.filter(({ state }) => state === 'apart').map(({ key }) => key)
    return this.messages.filter(({ state, key }) => state === 'ready' && !blocked.includes(key))
  }

  add(key: number): void {
    this.last += 1
    this.lines.add(this.last, key)
    this.messages.push({ index: this.last, key, state: 'ready' })
  }

  change(at: number, choice: number): void {
    const { lines } = this
    const message = this.messages[at]
    const { index, state } = message
    if (choice < 2) {
      lines.end(index)
      this.messages.splice(at, 1)
    } else if (choice < 5 && this.deliverable.includes(message)) {
      lines.take(lines.find(index), index, HOLDER)
      message.state = 'held'
    } else if (choice === 5) {
      if (state === 'ready') lines.pull(index)
      else lines.markDelayed(index)
      message.state = 'apart'
    } else if (state !== 'ready') {
      if (choice === 2) lines.assign(index, HOLDER)
      else lines.giveBack(index)
      message.state = choice === 2 ? 'held' : 'ready'
    }
  }
}

test.each([3, 6, 10])(
  'of up to %i messages, the oldest deliverable one is always next (ORDER-1 to ORDER-4)',
  async (max) => {
    const model = new Model()
    const { lines } = model

    for (const [at, choice] of await fc.sample(fc.tuple(fc.nat(max - 1), fc.nat(6)), {
      seed: max,
      numRuns: 600,
      unbiased: true,
    })) {
      if (at < model.messages.length) model.change(at, choice)
      else model.add(choice === 0 ? 1 : 2)

      expect(lines.next()?.first).toBe(model.deliverable[0]?.index)
      expect(lines.count).toBe(new Set(model.messages.map(({ key }) => key)).size)
    }

    for (const { index } of model.messages) lines.end(index)
    expect(range(1, model.last).filter((index) => lines.has(index))).toEqual([])
    expect(lines.capacity, 'the two groups are reused').toBeLessThanOrEqual(2)
  },
)

test.each([
  [1, 2, 3, 4, 5],
  [5, 4, 3, 2, 1],
  [1, 4, 2, 5, 3],
])('messages that are requeued in the order %i %i %i %i %i regain their positions (ORDER-2)', (...requeued) => {
  const lines = lineOf(5)
  drain(lines)
  lines.add(6, 7)

  for (const round of [requeued, requeued.slice(0, 3)]) {
    for (const index of round) lines.giveBack(index)
    expect(drain(lines)).toEqual([...round.toSorted(), 6])
    lines.giveBack(6)
  }
})

test('a line forgets the many messages that end behind its head, and keeps the others in order', () => {
  const lines = lineOf(3)

  for (const index of range(4, 300)) {
    lines.add(index, 7)
    if (index % 50 !== 0) lines.end(index)
  }

  expect(lines.has(4)).toBe(false)
  expect(drain(lines)).toEqual([1, 2, 3, 50, 100, 150, 200, 250, 300])
})

test.each([3, 4])('a line continues after its message %i of 4 is assigned to a consumer', (index) => {
  const lines = lineOf(4)
  lines.pull(index)

  lines.assign(index, HOLDER)
  lines.add(5, 7)

  expect(drain(lines)).toEqual(range(1, 5).filter((other) => other !== index))
})

test('a group stays blocked while two active consumers have its messages', () => {
  const lines = new GroupLines()
  for (const index of [1, 2]) lines.addOut(index, 7)
  lines.add(3, 7)

  lines.assign(1, HOLDER)
  lines.assign(2, { isActive: true } as Holder)
  expect(lines.next()).toBeUndefined()

  lines.end(2)
  expect(lines.next()?.holder).toBe(HOLDER)
})

test.each(['pull', 'assign', 'markDelayed', 'end', 'openKey'])('%s ignores an unknown message or group', (method) => {
  const lines = lineOf(2)

  lines[method](9, HOLDER)

  expect(drain(lines)).toEqual([1, 2])
})

test('only the first message leads its line', () => {
  expect(lineOf(2).ledBy(1)?.key).toBe(7)
  expect(lineOf(2).ledBy(2)).toBeUndefined()
})

test('reopening all groups ends a skip', () => {
  const lines = lineOf(2)
  lines.skip()
  expect(lines.next()).toBeUndefined()

  lines.reopenAll()

  expect(drain(lines)).toEqual([1, 2])
})
