import { expect, test } from 'vitest'
import { RefusalLog } from './refusal-log.ts'

const QUEUE = { vhost: '/', name: 'q' }

function open() {
  const lines = []
  const timers = new Set()
  const write = (level) => (text, fields) => lines.push({ level, text, ...fields })
  const after = (_ms, run) => {
    timers.add(run)
    return { cancel: () => timers.delete(run) }
  }
  const log = new RefusalLog({ debug: write('debug'), info: write('info'), warn: write('warn') }, { after })
  const passInterval = () => {
    for (const run of [...timers]) run()
  }
  return { log, lines, timers, passInterval }
}

test('the first refusal of a cause is logged at once, and the others as one line for each interval', () => {
  const { log, lines, timers, passInterval } = open()
  for (let number = 0; number < 40; number += 1) log.add({ cause: 'leaderUnreachable', outcome: 'drop', queue: QUEUE })
  log.add({ cause: 'diskHung', outcome: 'nack' })
  expect(lines.splice(0)).toMatchObject([
    { level: 'warn', text: 'message dropped', cause: 'leaderUnreachable', vhost: '/', queue: 'q' },
    { level: 'warn', text: 'publish nacked', cause: 'diskHung' },
  ])

  passInterval()
  expect(lines.splice(0), 'the line stands for the 39th').toMatchObject([
    { cause: 'leaderUnreachable', suppressed: 38 },
  ])
  passInterval()
  expect(lines).toEqual([])
  expect(timers.size, 'an idle node has no timer').toBe(0)
})

test('a stop logs the suppressed refusals, and leaves no timer', () => {
  const { log, lines, timers } = open()
  for (const count of [1, 5]) log.add({ cause: 'leaderUnreachable', outcome: 'drop', count })
  log.stop()
  log.add({ cause: 'maintenance', outcome: 'drop' })

  expect(lines.map(({ suppressed }) => suppressed)).toEqual([undefined, 4])
  expect(timers.size).toBe(0)
})

test.each([
  [{ cause: 'messageExpired', outcome: 'drop', queue: QUEUE }, ['debug']],
  [{ cause: 'maxLength', outcome: 'nack', queue: QUEUE }, ['info']],
  [{ cause: 'leaderUnreachable', outcome: 'cancel', queue: QUEUE }, ['warn']],
  [{ cause: 'stalledReader', outcome: 'close' }, []],
  [{ cause: 'notFound', outcome: 'closeChannel' }, []],
  [{ cause: 'consumerTimeout', outcome: 'cancel', queue: QUEUE }, []],
])('%j is logged at %j', (event, levels) => {
  const { log, lines } = open()
  log.add(event)
  expect(lines.map(({ level }) => level)).toEqual(levels)
})
