import { expect, test } from 'vitest'
import { presetLabel } from './permission-presets.ts'

test.each([
  ['.*', '.*', '.*', 'full access'],
  ['', '', '.*', 'consume only'],
  ['', '', '', 'view only'],
  ['^a', '.*', '.*', 'custom'],
])('%s %s %s: %s', (configure, write, read, word) => {
  expect(presetLabel({ user: 'anna', vhost: '/', configure, write, read })).toBe(word)
})
