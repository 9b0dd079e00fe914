import { ManualTime } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { Scheduler } from './scheduler.ts'
import { WorkSource } from './work-source.ts'
import { inputUnits, SLICE_UNITS, UNITS_PER_MS } from './work-units.ts'

const STEP_UNITS = SLICE_UNITS / 4

function start() {
  const time = new ManualTime()
  const scheduler = new Scheduler(time, time)
  const done: string[] = []
  const turns: number[] = []
  scheduler.onTurnEnd = (units) => turns.push(units)

  function client(name: string, vhost = '/') {
    const source = new WorkSource('connection', name)
    source.vhost = vhost
    /** Takes `steps` steps as a channel does: the first one at once, unless it has to wait. */
    function work(steps: number, units = STEP_UNITS, mayBegin = false) {
      for (let left = steps; left > 0; left -= 1) {
        if (!(mayBegin && left === steps) && !scheduler.mayRun(source)) {
          scheduler.defer(source, () => work(left, units, true))
          return
        }
        scheduler.charge(units)
        done.push(name)
      }
    }
    return { source, work }
  }
  const runTurns = (count: number) => {
    for (let turn = 0; turn < count; turn += 1) time.step()
  }
  const countOf = (name: string) => done.filter((each) => each === name).length
  return { time, scheduler, done, turns, client, runTurns, countOf }
}

test('no turn takes more than a few slices, however many sources have work (SCHEDULER-1)', () => {
  const { client, runTurns, turns, done } = start()
  for (let index = 0; index < 50; index += 1) client(`c${index}`).work(20)
  runTurns(300)
  expect(done.length, 'all work is done').toBe(1_000)
  expect(Math.max(...turns)).toBeLessThanOrEqual(5 * SLICE_UNITS)
})

test('a quiet source runs at once beside a heavy one that waits (SCHEDULER-2)', () => {
  const { client, countOf } = start()
  client('heavy').work(1_000)
  client('quiet').work(3, 10)
  expect(countOf('heavy'), 'three slices').toBe(12)
  expect(countOf('quiet')).toBe(3)
})

test('vhosts get equal shares, and so do the connections of a vhost (SCHEDULER-3)', () => {
  const { client, runTurns, countOf, done } = start()
  for (const name of ['a1', 'a2', 'a3']) client(name, 'a').work(1_000)
  client('b', 'b').work(1_000)
  done.length = 0
  runTurns(60)
  expect(['a1', 'a2', 'a3', 'b'].map(countOf)).toEqual([40, 40, 40, 120])
})

test('new input does not overtake the deferred tasks of its source (SCHEDULER-3)', () => {
  const { scheduler, client, runTurns } = start()
  const { source } = client('c')
  scheduler.defer(source, () => {})
  expect(scheduler.mayRun(source), 'before the task').toBe(false)
  runTurns(1)
  expect(scheduler.mayRun(source), 'after it').toBe(true)
})

test('a source that has outrun its deliveries waits for them (SCHEDULER-4)', () => {
  const { scheduler, client, runTurns, countOf } = start()
  const { source, work } = client('c')
  const resumes = []
  source.backlog = { isOutrun: true, afterwards: (resume) => resumes.push(resume) }
  scheduler.beginInput(source)
  expect(scheduler.endInput(source), 'it is not read').toBe(false)

  scheduler.defer(source, () => work(1))
  runTurns(3)
  expect(countOf('c'), 'while the deliveries last').toBe(0)

  source.backlog = undefined
  resumes[0]()
  runTurns(1)
  expect(countOf('c')).toBe(1)
})

test('the time of input is charged if it exceeds the counted units', () => {
  const { time, scheduler, client } = start()
  const { source } = client('c')
  scheduler.beginInput(source)
  scheduler.charge(10)
  time.skip(3)
  expect(scheduler.endInput(source), 'it is not read again in this turn').toBe(false)

  time.skip(100) // The node is idle.
  scheduler.usage.collect()
  expect(scheduler.usage.totalByVhost.get('/')).toBe(3 * UNITS_PER_MS)
})

test('asynchronous work gets one slice in each turn', async () => {
  const { scheduler, client, runTurns } = start()
  const resumed: string[] = []
  for (const name of ['a', 'b']) void scheduler.nextSlice(client(name).source).then(() => resumed.push(name))
  runTurns(1)
  await Promise.resolve()
  expect(resumed).toEqual(['a'])
})

test('the usage of a source fades, and the total of its vhost stays', () => {
  const { scheduler, client, runTurns } = start()
  const { source, work } = client('c')
  work(8)
  runTurns(1)
  scheduler.usage.collect()
  expect(scheduler.usage.recentBySource.get(source)).toBe(2 * SLICE_UNITS)

  for (let second = 0; second < 10; second += 1) scheduler.usage.sample()
  expect(scheduler.usage.recentBySource.size).toBe(0)
  expect(scheduler.usage.totalByVhost.get('/')).toBe(2 * SLICE_UNITS)
})

/** Returns whether the source may be read again. */
function handleInput(scheduler: Scheduler, source: WorkSource, units: number): boolean {
  scheduler.beginInput(source)
  scheduler.charge(units)
  return scheduler.endInput(source)
}

function usageOf(scheduler: Scheduler, source: WorkSource): number {
  scheduler.usage.collect()
  return scheduler.usage.recentBySource.get(source) ?? 0
}

test.each([
  [SLICE_UNITS / 4 - 1, true],
  [SLICE_UNITS / 4, false],
])('in a busy turn, a source that has used %i units continues: %s (SCHEDULER-2)', (units, expected) => {
  const { scheduler, client, runTurns } = start()
  const { source } = client('c')
  handleInput(scheduler, source, SLICE_UNITS) // Work in an earlier turn does not count.
  runTurns(1)
  handleInput(scheduler, client('heavy').source, 3 * SLICE_UNITS)

  expect(handleInput(scheduler, source, units), 'it is read').toBe(expected)
  expect(scheduler.mayRun(source), 'it runs').toBe(expected)
})

test('while other work waits, a source is read in each turn until the input has taken one slice', () => {
  const { scheduler, client, runTurns, turns } = start()
  const { source } = client('c')

  for (let turn = 0; turn < 2; turn += 1) {
    scheduler.defer(client('other').source, () => {})
    expect(handleInput(scheduler, source, SLICE_UNITS - 1)).toBe(true)
    expect(handleInput(scheduler, source, 1)).toBe(false)
    runTurns(1)
  }
  expect(turns).toEqual([SLICE_UNITS, SLICE_UNITS])
})

test('while no other work waits, a source is read as long as its input is handled at once', () => {
  const { scheduler, client } = start()
  const { source } = client('c')

  expect(handleInput(scheduler, source, SLICE_UNITS), 'the first read').toBe(true)
  expect(handleInput(scheduler, source, SLICE_UNITS), 'the second read').toBe(false)
})

test.each([
  [0, 3],
  [1, 1],
])('beside %i waiting sources, the tasks of a peer get %i slices in a turn', (others, slices) => {
  const { scheduler, client, runTurns } = start()
  const peer = new WorkSource('peer', 'b')
  for (let task = 0; task < 10; task += 1) scheduler.defer(peer, () => scheduler.charge(SLICE_UNITS))
  if (others > 0) scheduler.defer(client('c').source, () => {})

  runTurns(1)

  expect(scheduler.units).toBe(slices * SLICE_UNITS)
})

test.each([
  [3, 3, true],
  [4, 3, false],
  [3, 4, false],
])('after %i counted slices in %i ms, the input of a peer continues: %s', (slices, ms, expected) => {
  const { time, scheduler } = start()
  const peer = new WorkSource('peer', 'b')
  scheduler.beginInput(peer)

  time.skip(ms)
  scheduler.charge(slices * SLICE_UNITS)

  expect(scheduler.mayRun(peer)).toBe(expected)
})

test('a heavy source with deferred tasks is not read', () => {
  const { scheduler, client } = start()
  const { source } = client('c')
  scheduler.defer(source, () => {})

  expect(handleInput(scheduler, source, SLICE_UNITS / 2)).toBe(false)
})

test('deferred tasks do not use the budget for input', () => {
  const { scheduler, client, runTurns } = start()
  const { source } = client('c')
  scheduler.defer(source, () => scheduler.charge(10 * SLICE_UNITS))

  runTurns(1)

  expect(scheduler.mayRun(source)).toBe(true)
})

test('a reserved slice postpones other tasks by one turn', () => {
  const { scheduler, client, runTurns, done } = start()
  scheduler.defer(client('a').source, () => scheduler.reserve(SLICE_UNITS))
  scheduler.defer(client('b').source, () => done.push('b'))

  runTurns(1)
  expect(done).toEqual([])

  runTurns(1)
  expect(done).toEqual(['b'])
})

test('a task that is deferred by a task waits for the next turn', () => {
  const { scheduler, client, runTurns, done } = start()
  const { source } = client('c')
  scheduler.defer(source, () => scheduler.defer(source, () => done.push('second')))

  runTurns(1)
  expect(done).toEqual([])

  runTurns(1)
  expect(done).toEqual(['second'])
})

test('deliveries are charged to their source, but not as its input', () => {
  const { scheduler, client } = start()
  const { source } = client('c')

  scheduler.beginInput(source)
  scheduler.beginDeliveries(source)
  scheduler.charge(100)
  scheduler.mayRun(source)
  scheduler.charge(7)
  scheduler.end()

  expect(usageOf(scheduler, source)).toBe(107)
  expect(source.inputUnits).toBe(7)
})

test('the time of deliveries is charged to each source that has caused them', () => {
  const { time, scheduler, client } = start()
  const [first, second] = [client('a').source, client('b').source]
  scheduler.charge(100)

  for (const source of [first, first, second]) {
    scheduler.beginDeliveries(source)
    time.skip(1)
  }
  scheduler.end()

  expect(usageOf(scheduler, first)).toBe(2 * UNITS_PER_MS)
  expect(usageOf(scheduler, second)).toBe(UNITS_PER_MS)
})

test('the time after a nested continuation is charged to the outer source', () => {
  const { time, scheduler, client } = start()
  const [outer, inner] = [client('outer').source, client('inner').source]

  scheduler.beginInput(outer)
  scheduler.runAs(inner, () => time.skip(1))
  time.skip(2)
  scheduler.endInput(outer)

  expect(usageOf(scheduler, inner)).toBe(UNITS_PER_MS)
  expect(usageOf(scheduler, outer)).toBe(2 * UNITS_PER_MS)
})

test.each([
  ['input', (scheduler, source) => handleInput(scheduler, source, 0)],
  ['a continuation', (scheduler, source) => scheduler.runAs(source, () => {})],
])('idle time after %s is not charged', (_, work) => {
  const { time, scheduler, client } = start()
  const { source } = client('c')
  work(scheduler, source)

  time.skip(100)
  handleInput(scheduler, source, 0)

  scheduler.usage.collect()
  expect(scheduler.usage.recentBySource.size).toBe(0)
})

test('input that never ends is not charged the time until the next turn', () => {
  const { time, scheduler, client, runTurns, turns } = start()
  scheduler.beginInput(client('c').source)
  scheduler.charge(STEP_UNITS)

  time.skip(100)
  runTurns(1)

  expect(turns).toEqual([STEP_UNITS])
})

test('a turn with only uncounted work ends too', () => {
  const { time, scheduler, client, runTurns, turns } = start()

  scheduler.runAs(client('c').source, () => time.skip(5))
  runTurns(1)

  expect(turns).toEqual([5 * UNITS_PER_MS])
})

test('a slow step stops its source before the input ends (SCHEDULER-1)', () => {
  const { time, scheduler, client } = start()
  const { source } = client('c')
  scheduler.beginInput(source)

  time.skip(10)
  scheduler.charge(STEP_UNITS)

  expect(scheduler.mayRun(source)).toBe(false)
})

test('small charges rarely read the clock', () => {
  const nowMs = vi.fn(() => 0)
  const scheduler = new Scheduler(new ManualTime(), { nowMs })
  const source = new WorkSource('connection', 'c')
  scheduler.beginInput(source)

  for (let count = 0; count < 1000; count += 1) {
    scheduler.mayRun(source)
    scheduler.charge(1)
  }
  for (let count = 0; count < 1000; count += 1) scheduler.beginDeliveries(source)

  expect(nowMs.mock.calls.length).toBeLessThan(100)
})

test('a vhost has one source of its own, which is forgotten with its usage', () => {
  const { scheduler } = start()
  const source = scheduler.ofVhost('a')
  expect(scheduler.ofVhost('a')).toBe(source)
  handleInput(scheduler, source, 10)

  scheduler.forgetVhost('a')

  scheduler.usage.collect()
  expect(scheduler.usage.totalByVhost.has('a')).toBe(false)
  expect(scheduler.ofVhost('a')).not.toBe(source)
})

test("a vhost's queues share the group of its connections, and each peer has its own", () => {
  const { scheduler, client } = start()

  expect(scheduler.ofVhost('a').group).toBe(client('c', 'a').source.group)
  expect(new WorkSource('peer', 'a').group).not.toBe(new WorkSource('peer', 'b').group)
})

test('a larger read costs more', () => {
  expect(inputUnits(65_536)).toBeGreaterThan(inputUnits(1))
})

test('the time for which the thread has waited for a core is not charged (SCHEDULER-6)', () => {
  const time = new ManualTime()
  let cpuMs = 0
  const scheduler = new Scheduler(time, { nowMs: () => time.nowMs(), cpuMs: () => cpuMs })
  const source = new WorkSource('connection', 'c')

  for (const waitMs of [0, 20]) {
    time.skip(100) // The node has been idle, and has done other work.
    cpuMs += 30
    scheduler.beginInput(source)
    time.skip(1 + waitMs)
    cpuMs += 1
    scheduler.endInput(source)
  }

  expect(usageOf(scheduler, source)).toBe(2 * UNITS_PER_MS)
  expect(scheduler.countedUnits).toBe(0)
})

test('short work does not read the CPU time', () => {
  const time = new ManualTime()
  const cpuMs = vi.fn(() => 0)
  const scheduler = new Scheduler(time, { nowMs: () => time.nowMs(), cpuMs })

  for (let count = 0; count < 100; count += 1) scheduler.runAs(scheduler.broker, () => time.skip(0.01))

  expect(cpuMs).toHaveBeenCalledOnce()
})

/** Each of `count` clients sends a message that takes a sixteenth of a slice. Returns a counter of those handled. */
function sendSmallInputs(scheduler: Scheduler, count: number): () => number {
  let handled = 0
  const handle = () => {
    scheduler.charge(SLICE_UNITS / 16)
    scheduler.prepay()
    handled += 1
  }
  for (let index = 0; index < count; index += 1) {
    const source = new WorkSource('connection', `c${index}`)
    scheduler.beginInput(source)
    if (scheduler.mayRun(source)) handle()
    else scheduler.defer(source, handle)
    scheduler.endInput(source)
  }
  return () => handled
}

test('small clients are handled in batches of a few hundred, also after they have waited (SCHEDULER-5)', () => {
  const { scheduler, runTurns } = start()

  const handled = sendSmallInputs(scheduler, 2_000)
  expect(handled()).toBe(257)

  runTurns(1)
  expect(handled()).toBe(257 + 256)
})

test("the node's own tasks get more of a turn that many small clients have made longer", () => {
  const { scheduler, client, runTurns } = start()
  const handshakes = new WorkSource('broker', 'TLS handshakes')
  for (let index = 0; index < 100; index += 1) scheduler.defer(handshakes, () => scheduler.charge(SLICE_UNITS))
  for (let index = 0; index < 160; index += 1) {
    const { source } = client(`c${index}`)
    scheduler.beginInput(source)
    scheduler.prepay()
    scheduler.endInput(source)
  }

  runTurns(1)
  expect(handshakes.tasks.size, 'eleven slices beside the clients').toBe(89)
  runTurns(1)
  expect(handshakes.tasks.size, 'one slice on a quiet node').toBe(88)
})
