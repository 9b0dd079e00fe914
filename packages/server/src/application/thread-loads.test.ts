import { expect, test } from 'vitest'
import { LOAD_SAMPLE_MS, ThreadLoads } from './thread-loads.ts'

test("each thread has its recent load, and after a minute also that minute's", () => {
  const now = { ms: 0, main: 0, io: 0 }
  const ioThreads = () => [{ busyMs: now.io, connections: 3 }]
  const loads = new ThreadLoads({ nowMs: () => now.ms, mainBusyMs: () => now.main, ioThreads })
  const work = (samples, main, io) => {
    for (let i = 0; i < samples; i += 1) {
      now.ms += LOAD_SAMPLE_MS
      now.main += main * LOAD_SAMPLE_MS
      now.io += io * LOAD_SAMPLE_MS
      loads.sample()
    }
  }

  work(11, 0.5, 1)
  expect(loads.read()).toEqual([
    { name: 'main', load: 0.5 },
    { name: 'io-1', load: 1, connections: 3 },
  ])
  work(6, 0, 1)
  expect(loads.read()).toEqual([
    { name: 'main', load: 0, minuteLoad: 0.25 },
    { name: 'io-1', load: 1, minuteLoad: 1, connections: 3 },
  ])
})
