import { expect, test } from 'vitest'
import { PublishPacer } from './publish-pacer.ts'

test('each vhost may publish one slice in each turn, and then waits for the next turn', () => {
  const deferred = []
  const scheduler = { turn: 1, sliceUnits: 100, ofVhost() {}, defer: (_, run) => deferred.push(run) }
  const pacer = new PublishPacer(scheduler)

  for (; scheduler.turn <= 2; scheduler.turn += 1) {
    expect(pacer.published('/', 99)).toBeUndefined()
    const gate = pacer.published('/', 1)
    expect(gate.isShut).toBe(true)
    expect(pacer.published('/', 1)).toBe(gate)
    expect(pacer.published('other', 99)).toBeUndefined()

    for (const run of deferred.splice(0)) run()
    expect(gate.isShut).toBe(false)
  }
})
