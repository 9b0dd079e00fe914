import { expect, test } from 'vitest'
import { TaskQueue } from './task-queue.ts'

function start() {
  const scheduled = []
  const log = []
  const queue = new TaskQueue({
    timers: { soon: (run) => scheduled.push(run) },
    isBusy: () => false,
    failed: (error) => log.push(error.message),
  })
  const nextTurn = () => {
    for (const run of scheduled.splice(0)) run()
  }
  return { queue, log, nextTurn }
}

test('each task runs in the next turn, and new work must not overtake it', () => {
  const { queue, log, nextTurn } = start()

  for (const name of ['first', 'second']) {
    queue.add(() => log.push(name))
    expect(queue.isIdle).toBe(false)

    nextTurn()
    expect(log.splice(0)).toEqual([name])
  }
})

test('a task that is added during other work runs when that work ends', () => {
  const { queue, log } = start()
  queue.enter()
  expect(queue.isIdle).toBe(false)

  queue.add(() => log.push('task'))
  queue.run()
  expect(log).toEqual([])

  queue.leave()
  expect(log).toEqual(['task'])
})

test('a task that throws is reported before the next one starts', () => {
  const { queue, log } = start()
  queue.add(() => {
    queue.run()
    throw new Error('failure')
  })
  queue.add(() => log.push('next'))

  queue.run()

  expect(log).toEqual(['failure', 'next'])
})
