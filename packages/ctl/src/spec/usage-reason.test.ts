import { expect, test } from 'vitest'
import { invalidOption, unknownCommand, usage, wrongState } from '../../../control/src/adapter/failures.ts'
import { decodeFrame, encodeFrame } from '../../../rpc/src/control/execute-wire.ts'
import { usageReasonOf } from './usage-reason.ts'

test.each([
  ['invalidArguments', usage('too many arguments.')],
  ['invalidOptions', invalidOption('queues')],
  ['unknownCommand', unknownCommand('backup')],
  ['wrongState', wrongState('running')],
  ['starting', wrongState('running', 'waiting for rabbit@b')],
])('%s reaches ctl whatever its text is, and from an older node by its text', (expected, failure) => {
  const received = (reply) =>
    usageReasonOf({ ...decodeFrame(encodeFrame({ kind: 'reply', reply })).reply, kind: 'commandFailed' })
  expect(received({ ...failure, text: 'reworded' })).toBe(expected)
  expect(received({ ...failure, reason: undefined })).toBe(expected)
})
