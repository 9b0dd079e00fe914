import { ManualTime } from '@warren/fakes'
import { UNITS_PER_MS, WorkSource, WorkUsage } from '@warren/kernel'
import { expect, test } from 'vitest'
import { StallRecorder } from './stall-recorder.ts'

function start() {
  const time = new ManualTime()
  const usage = new WorkUsage()
  const work = (name: string, vhost: string, ms: number) =>
    usage.add(Object.assign(new WorkSource('connection', name), { vhost }), ms * UNITS_PER_MS)
  return { time, usage, work, recorder: new StallRecorder(usage, time) }
}

test('a stall names the client that worked during it, not the one that was heaviest before', () => {
  const { usage, work, recorder } = start()
  work('steady', 'a', 5_000)
  for (let sample = 0; sample < 500; sample += 1) recorder.sampled(10, 10)
  work('burst', 'b', 1_000)
  usage.sample() // The timer of the broker may run before that of the monitor.
  recorder.sampled(1_500, 1_400)
  expect(recorder.last).toMatchObject({ delayMs: 1_500, cpuMs: 1_400, vhost: 'b', connection: 'burst' })
})

test('a stall by many light connections names only their vhost', () => {
  const { work, recorder } = start()
  for (let index = 0; index < 100; index += 1) work(`c${index}`, 'a', 10)
  expect(recorder.sampled(1_000, 1_000)).toMatchObject({ vhost: 'a', connection: null })
})

test('a stall that no client has caused names none', () => {
  const { work, recorder } = start()
  work('bystander', 'a', 90)
  recorder.sampled(90, 90)
  expect(recorder.sampled(2_000, 2_000)).toMatchObject({ vhost: null, connection: null })
})

test('a suspended process is not blamed on the client that was being served', () => {
  const { work, recorder } = start()
  work('bystander', 'a', 1_000)
  recorder.sampled(30_000, 5)
  expect(recorder.last, 'without CPU time').toBeUndefined()

  work('bystander', 'a', 1_000)
  recorder.sampled(30_000, 1_100)
  expect(recorder.last, 'during other long work').toMatchObject({ vhost: null, connection: null })
})

test('a stall is forgotten after five minutes', () => {
  const { time, recorder } = start()
  recorder.sampled(1_000, 1_000)
  time.skip(299_000)
  expect(recorder.last).toBeDefined()
  time.skip(1_000)
  expect(recorder.last).toBeUndefined()
})
