import { setImmediate as nextTurn } from 'node:timers/promises'
import { ManualTime } from '@warren/fakes'
import { ITEM_US, Scheduler, SLICE_UNITS } from '@warren/kernel'
import { expect, test } from 'vitest'
import { Activity, inSlices, nextSlice } from './activity.ts'

test('a hundred concurrent lists take one slice in each turn, and another activity alternates with them', async () => {
  const time = new ManualTime()
  const scheduler = new Scheduler(time)
  const [http, ctl] = [new Activity(scheduler, 'HTTP API'), new Activity(scheduler, 'ctl')]
  const done: string[] = []
  const list = async (name: string) => {
    await Promise.resolve() // The activity outlasts a wait.
    await inSlices().map(Array(300).keys(), ITEM_US.clientRow, () => ({}))
    done.push(name)
  }
  for (let index = 0; index < 100; index += 1) void http.run(() => list('http'))
  void ctl.run(() => list('ctl'))

  await nextTurn()
  for (let turn = 0; turn < 3; turn += 1) {
    time.step()
    await nextTurn()
  }
  expect(done).toEqual(['http', 'ctl', 'http'])

  scheduler.usage.collect()
  const charged = Array.from(scheduler.usage.recentBySource, ([{ name }, units]) => [name, units / SLICE_UNITS])
  expect(Object.fromEntries(charged)).toEqual({ 'HTTP API': 2, ctl: 1 })
})

test('work outside an activity continues in the next turn', async () => {
  const order: string[] = []
  setImmediate(() => order.push('other work'))
  await nextSlice()
  expect(order).toEqual(['other work'])
})
