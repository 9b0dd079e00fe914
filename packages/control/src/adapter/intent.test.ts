import { expect, test } from 'vitest'
import { intentOf, withoutPrefix } from './intent.ts'

const request = (command: string, options = {}) => ({ command, arguments: [], options })

test("the name of 0.7.0's dry run of change_queue stays a dry run", () => {
  expect(withoutPrefix(request('check_queue_change'))).toEqual(request('change_queue', { 'dry-run': true }))
})

test.each([
  [{ 'dry-run': true }, false],
  [{ confirmation: 'c' }, false],
  [{}, true],
  [{ 'dry-run': true, confirmation: 'c' }, true],
])('the options %j are refused for a command whose hasDryRun is %j', (options, hasDryRun) => {
  expect(() => intentOf(request('checked:x', options), { needs: 'noProcess', hasDryRun })).toThrow()
})
