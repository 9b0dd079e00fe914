import { expect, test } from 'vitest'
import { intentOf } from './intent.ts'

const request = (command: string, options = {}) => ({ command, arguments: [], options })

test.each([
  [{ 'dry-run': true }, false],
  [{ confirmation: 'c' }, false],
  [{}, true],
  [{ 'dry-run': true, confirmation: 'c' }, true],
])('the options %j are refused for a command whose hasDryRun is %j', (options, hasDryRun) => {
  expect(() => intentOf(request('checked:x', options), { needs: 'noProcess', hasDryRun })).toThrow()
})
