import { ManualTime } from '@warren/fakes'
import { SLICE_UNITS, WORK, WorkSource } from '@warren/kernel'
import { expect, test } from 'vitest'
import { SCHEDULED_OUTBOXES_MAX, Turn, type TurnMember } from './turn.ts'

function open() {
  const time = new ManualTime()
  const turn = new Turn(time)
  const done: string[] = []
  const member = (name: string, more?: () => void): TurnMember => ({
    isFlushScheduled: false,
    flush() {
      done.push(name)
      more?.()
    },
  })
  turn.setLogStart(() => done.push('log'))
  return { time, turn, done, member }
}

test('a note that a queue schedules during the run ends its batch before the log is written (TURN-2)', () => {
  const { turn, done, member } = open()
  turn.setLogBatches({ beginBatch: () => done.push('begin batch'), endBatch: () => done.push('end batch') })
  const publish = () => {
    for (const name of ['first note', 'second note']) turn.notesDirty(member(name))
    turn.logDirty()
  }
  turn.queueDirty(member('queue', publish))

  turn.run()

  expect(done).toEqual(['queue', 'begin batch', 'first note', 'second note', 'end batch', 'log'])
})

test('a turn does each kind of work once, in the order in which one feeds the next', () => {
  const { time, turn, done, member } = open()
  const outbox = member('outbox')
  const tracker = member('tracker', () => turn.outboxDirty(outbox))
  const link = member('link', () => turn.outboxDirty(outbox))
  const queue = member('queue', () => {
    turn.trackerDirty(tracker)
    turn.linkDirty(link)
    turn.logDirty()
  })
  turn.queueDirty(queue)
  turn.queueDirty(queue)
  expect(done).toEqual([])
  time.step()
  expect(done).toEqual(['queue', 'log', 'tracker', 'link', 'outbox'])
  time.step() // The scheduler ends its turn.
  expect(time.step()).toBe(false)
})

test('a continuation shares the log write and the batch of the input that caused it', () => {
  const { time, turn, done, member } = open()
  const link = member('link')
  turn.linkDirty(link)
  turn.logDirty()
  turn.continueWith(() => {
    turn.queueDirty(member('notes'))
    turn.logDirty()
    turn.linkDirty(link)
  })
  while (time.step());
  expect(done).toEqual(['notes', 'log', 'link'])
})

test('an endless chain of continuations does not hold up the output', () => {
  const { time, turn, done, member } = open()
  const step = () => {
    done.push('step')
    turn.continueWith(step)
  }
  turn.continueWith(step)
  turn.linkDirty(member('link'))
  time.step()
  time.step()
  expect(done).toEqual(['step', 'step', 'step', 'link', 'step', 'step', 'step'])
})

test('outboxes send between queues when many are scheduled', () => {
  const { time, turn, done, member } = open()
  for (let i = 0; i <= SCHEDULED_OUTBOXES_MAX; i += 1)
    turn.queueDirty(member('queue', () => turn.outboxDirty(member('outbox'))))
  time.step()
  const batchOf = (name: string): string[] => new Array<string>(SCHEDULED_OUTBOXES_MAX).fill(name)
  expect(done).toEqual([...batchOf('queue'), ...batchOf('outbox'), 'queue', 'outbox'])
})

test('what schedules itself again waits for the next turn', () => {
  const { time, turn, done, member } = open()
  let left = 2
  const queue = member('queue', () => {
    left -= 1
    if (left > 0) turn.queueDirty(queue)
  })
  turn.queueDirty(queue)
  time.step()
  expect(done).toEqual(['queue'])
  time.step()
  expect(done).toEqual(['queue', 'queue'])
  expect(time.step()).toBe(false)
})

test('a run on demand leaves nothing for the run that was asked for', () => {
  const { time, turn, done, member } = open()
  turn.linkDirty(member('link'))
  turn.run()
  expect(done).toEqual(['link'])
  time.step()
  expect(done).toEqual(['link'])
})

test('what nobody waits for goes with what somebody does, or after a while', () => {
  const { time, turn, done, member } = open()
  const link = member('link')
  const passes = (ms: number) => {
    time.advance(ms)
    time.step()
  }
  turn.logLater()
  turn.linkLater(link)
  turn.logDirty()
  turn.linkDirty(link)
  passes(100)
  expect(done).toEqual(['log', 'link'])
  turn.logLater()
  turn.linkLater(link)
  passes(4)
  expect(done).toEqual(['log', 'link'])
  passes(10)
  expect(done).toEqual(['log', 'link', 'log', 'link'])
})

test.each([
  [0, 10],
  [2, 10],
  [4, 20],
  [8, 35],
  [3_000, 50],
])(
  'with syncs of %i ms, a deferred log write starts after %i ms, and a link is flushed as before',
  (syncMs, waitMs) => {
    const { time, turn, done, member } = open()
    turn.setSyncTime(syncMs)
    turn.logLater()
    turn.linkLater(member('link'))

    const doneAtMs = {}
    for (let ms = 1; ms <= 100; ms += 1) {
      time.advance(1)
      time.step()
      for (const name of done.splice(0)) doneAtMs[name] = ms
      if (ms < waitMs) turn.logLater() // Further appends do not put the write off.
    }

    expect(doneAtMs).toEqual({ link: 10, log: waitMs })
  },
)

test('with many inputs per turn their work is done together, until the inputs are few again', () => {
  const { time, turn, done, member } = open()
  const link = member('link')
  const flushesInTurn = (inputs: number) => {
    done.length = 0
    for (let i = 0; i < inputs; i += 1) {
      turn.linkDirty(link)
      turn.handled(100)
    }
    time.step()
    return done.length
  }
  expect([50, 50, 50].map(flushesInTurn)).toEqual([2, 1, 1])
  for (let i = 0; i < 30; i += 1) flushesInTurn(1)
  expect(flushesInTurn(2)).toBe(2)
})

test('while little comes at a time its work is done at once, once in a round of the loop', () => {
  const { time, turn, done, member } = open()
  const queue = member('queue')
  turn.queueDirty(queue)
  turn.handled(100)
  expect(done).toEqual(['queue'])
  turn.queueDirty(queue)
  turn.handled(100)
  expect(done).toEqual(['queue'])
  time.step()
  expect(done).toEqual(['queue', 'queue'])
  turn.queueDirty(queue)
  turn.handled(100_000)
  expect(done).toEqual(['queue', 'queue'])
  time.step()
  expect(done).toEqual(['queue', 'queue', 'queue'])
})

function connection(name: string, vhost = '/') {
  return Object.assign(new WorkSource('connection', name), { vhost })
}

/** Marks `count` queues, each of which takes a tenth of a slice to deliver, as work of `source`. */
function scheduleQueues({ turn, member }: ReturnType<typeof open>, source: WorkSource, count: number) {
  turn.scheduler.runAs(source, () => {
    for (let i = 0; i < count; i += 1)
      turn.deliveriesDue(member(source.name, () => turn.scheduler.charge(Math.ceil(SLICE_UNITS / 10))))
  })
}

test('deliveries beyond the budget wait, but notes are written in their turn (TURN-1)', () => {
  const opened = open()
  const { time, turn, done, member } = opened
  scheduleQueues(opened, connection('wide'), 100)
  turn.queueDirty(member('note'))
  turn.run()
  expect(done.filter((name) => name === 'wide').length).toBe(20)
  expect(done).toContain('note')

  while (time.step());
  expect(done.length, 'later turns do the remainder').toBe(101)
})

test("a quiet client's delivery does not wait for the deferred ones of a wide fan-out", () => {
  const opened = open()
  const wide = connection('wide')
  scheduleQueues(opened, wide, 100)
  opened.turn.run()
  opened.done.length = 0

  scheduleQueues(opened, wide, 20)
  scheduleQueues(opened, connection('quiet'), 1)
  opened.turn.run()
  expect(opened.done[0]).toBe('quiet')
})

test('a publisher that has outrun an interrupted queue continues once that queue has finished (SCHEDULER-4)', () => {
  const { time, turn, done, member } = open()
  const { scheduler } = turn
  const source = connection('publisher')
  let slicesLeft = 10
  const queue = member('slice', () => {
    scheduler.charge(SLICE_UNITS)
    slicesLeft -= 1
    if (slicesLeft > 0) turn.deliveriesInterrupted(queue, '/')
  })
  scheduler.runAs(source, () => turn.deliveriesDue(queue))
  turn.run()

  scheduler.runAs(source, () => scheduler.charge(SLICE_UNITS))
  scheduler.defer(source, () => done.push('publish'))
  while (time.step());
  expect(done).toEqual([...new Array(10).fill('slice'), 'publish'])
})

test('a member that is interrupted out of turn is flushed again, and no other member is', () => {
  const { time, turn, done, member } = open()
  turn.deliveriesDue(member('other'))
  turn.deliveriesInterrupted(member('interrupted'), '/')
  while (time.step());
  expect(done).toEqual(['other', 'interrupted'])
})

test('a publisher continues although some queue is interrupted in every round', () => {
  const { time, turn, done, member } = open()
  const { scheduler } = turn
  const source = connection('publisher')
  // Each queue finishes its budget in every third slice, and then begins the next.
  for (const phase of [0, 1]) {
    let slices = phase
    const queue = member('slice', () => {
      scheduler.charge(SLICE_UNITS)
      slices += 1
      if (slices % 3 === 0) turn.deliveriesDue(queue)
      else turn.deliveriesInterrupted(queue, '/')
    })
    scheduler.runAs(source, () => turn.deliveriesDue(queue))
  }
  turn.run()

  scheduler.runAs(source, () => scheduler.charge(SLICE_UNITS))
  scheduler.defer(source, () => done.push('publish'))
  for (let step = 0; step < 20; step += 1) time.step()
  expect(done).toContain('publish')
})

/** Starts background work on `messages` in each of `queues`. Returns a function that counts the slices so far. */
function startBackgroundWork(turn, queues, messages) {
  let slices = 0
  for (let queue = 0; queue < queues; queue += 1) {
    let left = messages
    turn.inBackground(messages, () => {
      slices += 1
      left -= turn.sliceMessages
      return left > 0
    })
  }
  return () => slices
}

test.each([
  ['half a slice', 0.5, 4, 20],
  ['three slices', 3, 2, 60],
])('background work of %s in each of many queues is spread over turns (TURN-1)', (_, size, atOnce, total) => {
  const { time, turn } = open()
  const turnUnits = []
  turn.scheduler.onTurnEnd = (units) => turnUnits.push(units)
  const slices = startBackgroundWork(turn, 20, size * turn.sliceMessages)
  expect(slices()).toBe(atOnce)

  while (time.step());
  expect(slices()).toBe(total)
  expect(Math.max(...turnUnits)).toBeLessThanOrEqual(6 * SLICE_UNITS)
})

test('a stop does the deliveries that wait, but no background work', () => {
  const { turn, done, member } = open()
  const slices = startBackgroundWork(turn, 20, turn.sliceMessages)
  turn.deliveriesDue(member('queue'))
  turn.stop()
  expect(done).toEqual(['queue'])
  expect(slices()).toBe(2)
})

test.each([
  ['logDirty', 'log'],
  ['trackerDirty', 'late'],
  ['outboxDirty', 'late'],
])('%s in the last phase of a turn causes another turn', (method, name) => {
  const { time, turn, done, member } = open()
  turn.outboxDirty(member('outbox', () => turn[method](member('late'))))

  time.step()
  time.step()

  expect(done).toEqual(['outbox', name])
})

test.each([['log'], ['link']])(
  'deferred output of the %s is sent once within 10 ms, however often it is deferred',
  (name) => {
    const { time, turn, done, member } = open()
    const link = member('link')
    const deferAndWait = () => {
      turn[`${name}Later`](link)
      time.advance(5)
      time.step()
    }

    deferAndWait()
    expect(done).toEqual([])
    deferAndWait()
    expect(done).toEqual([name])
    expect(time.pendingTimers).toBe(0)
  },
)

test.each(['log', 'link'])('deferred output of the %s goes with urgent output that is already scheduled', (name) => {
  const { time, turn, done, member } = open()
  const link = member('link')

  turn[`${name}Dirty`](link)
  turn[`${name}Later`](link)
  time.step()
  time.advance(20)
  time.step()

  expect(done).toEqual([name])
})

test('a run that is demanded during a run does not start the log early (TURN-1)', () => {
  const { turn, done, member } = open()
  turn.logDirty()
  turn.queueDirty(member('first', () => turn.run()))
  turn.queueDirty(member('second'))

  turn.run()

  expect(done).toEqual(['first', 'second', 'log'])
})

test('members that are scheduled during a flush displace no waiting member', () => {
  const { turn, done, member } = open()

  for (let round = 0; round < 2; round += 1) {
    turn.queueDirty(
      member('a', () => {
        for (const name of ['c', 'd']) turn.queueDirty(member(name))
      }),
    )
    turn.queueDirty(member('b'))
    turn.run()
    turn.run()
    expect(done.splice(0)).toEqual(['a', 'b', 'c', 'd'])
  }
})

test.each(['handled', 'run'])('%s begins a new round', (method) => {
  const { turn } = open()
  const { round } = turn

  turn[method](1)

  expect(turn.round).toBeGreaterThan(round)
})

test('deliveries that no connection has caused are charged to their vhost', () => {
  const { turn, member } = open()
  const sources = []
  turn.deliveriesDue(
    member('queue', () => sources.push(turn.scheduler.current)),
    '/',
  )

  turn.run()

  expect(sources[0]).toBe(turn.scheduler.ofVhost('/'))
  expect(turn.scheduler.current).not.toBe(sources[0])
})

test('an outbox is charged once, however often it is scheduled', () => {
  const { turn, member } = open()
  const outbox = member('outbox')
  turn.outboxDirty(outbox)
  const { units } = turn.scheduler

  turn.outboxDirty(outbox)

  expect(units).toBeGreaterThan(0)
  expect(turn.scheduler.units).toBe(units)
})

test('each turn has a new share for background work', () => {
  const { time, turn } = open()

  for (let round = 0; round < 2; round += 1) {
    let started = 0
    for (let job = 0; job < 3; job += 1)
      turn.inBackground(turn.sliceMessages, () => {
        started += 1
        return false
      })
    expect(started).toBe(2)
    for (let step = 0; step < 5; step += 1) time.step()
  }
})

test('an interrupted member that is scheduled again is flushed only once more', () => {
  const { turn, done, member } = open()
  const queue = member('queue', () => {
    if (done.length > 1) return
    turn.deliveriesInterrupted(queue, '/')
    turn.deliveriesInterrupted(queue, '/')
  })
  turn.deliveriesDue(queue, '/')

  turn.run()
  turn.run()

  expect(done).toEqual(['queue', 'queue'])
})

test('all deferred output shares one timer', () => {
  const { time, turn, member } = open()

  turn.logLater()
  turn.linkLater(member('link'))

  expect(time.pendingTimers).toBe(1)
})

test('a slice of bulk work ends with the step that uses it up', () => {
  const { turn } = open()
  turn.sliceMessages = 10
  const budgets = []

  turn.inSlices((left) => {
    budgets.push(left)
    return 4
  })

  expect(budgets).toEqual([10, 6, 2])
})

test.each([
  [[], ['done']],
  [
    ['a', 'b'],
    ['a', 'b', 'done'],
  ],
  [
    ['a', 'b', 'c'],
    ['a', 'b'],
  ],
])('with two items per slice, the first slice of %j does %j', (items, first) => {
  const { time, turn, done } = open()

  turn.eachInSlices(
    items,
    turn.costOf(SLICE_UNITS / 2),
    (item) => done.push(item),
    () => done.push('done'),
  )
  expect(done).toEqual(first)

  while (time.step());
  expect(done).toEqual([...items, 'done'])
})

test('unfinished bulk work is charged a whole slice', () => {
  const { turn } = open()

  turn.inSlices((left) => left)

  expect(turn.scheduler.units).toBe(SLICE_UNITS)
})

/** One read from a new connection schedules `count` queues, whose deliveries take `units` each. */
function receive({ turn, member }: ReturnType<typeof open>, name: string, count: number, units: number) {
  const source = connection(name)
  turn.scheduler.beginInput(source)
  for (let i = 0; i < count; i += 1) turn.deliveriesDue(member(name, () => turn.scheduler.charge(units)))
  turn.scheduler.endInput(source)
}

test('small clients get their deliveries in the turn of their input, even behind a wide fan-out (SCHEDULER-5)', () => {
  const opened = open()
  receive(opened, 'wide', 1_000, WORK.socketWrite)
  for (let i = 0; i < 200; i += 1) receive(opened, 'small', 1, WORK.socketWrite)

  opened.turn.run()

  expect(opened.done.filter((name) => name === 'small')).toHaveLength(200)
  expect(opened.done.filter((name) => name === 'wide').length).toBeLessThan(50)
})

test.each([
  [40, 7],
  [2_000, 26],
])('%i inputs that each cause a slice of deliveries get only %i slices in one turn (SCHEDULER-1)', (inputs, slices) => {
  const opened = open()
  for (let i = 0; i < inputs; i += 1) receive(opened, 'backlog', 1, SLICE_UNITS)

  opened.turn.run()

  expect(opened.done).toHaveLength(slices)
})

test('deliveries do not prepay further deliveries', () => {
  const { turn, member } = open()
  const results = []
  turn.deliveriesDue(member('queue', () => results.push(turn.scheduler.prepay())))
  turn.scheduler.beginStep()

  turn.run()

  expect(results).toEqual([false])
})
