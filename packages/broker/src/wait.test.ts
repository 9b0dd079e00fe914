import { expect, test } from 'vitest'
import { DISCONNECTED_MS_MAX, Wait } from './wait.ts'

function open() {
  const ends = []
  const endings = ['fulfilled', 'nodeGone', 'timedOut'].map((how) => [how, (held) => ends.push(`${how} ${held}`)])
  return { ends, wait: new Wait('messages', Object.fromEntries(endings)) }
}

test('WAIT-1: only the first ending takes effect', () => {
  const { wait, ends } = open()

  wait.count('gone', 1)
  wait.end('fulfilled')

  expect(ends).toEqual(['nodeGone messages'])
})

test('WAIT-2: an absence starts the timeout again', () => {
  const { wait, ends } = open()

  for (const outage of ['disconnected', 'absent', 'absent', 'disconnected']) wait.count(outage, DISCONNECTED_MS_MAX)
  expect(ends).toEqual([])

  wait.count('disconnected', 1)
  expect(ends).toEqual(['timedOut messages'])
})
