import { expect, test } from 'vitest'
import { invalidOption, unknownCommand, usage, wrongState } from '../../../control/src/adapter/failures.ts'
import { decodeFrame, encodeFrame } from '../../../rpc/src/control/execute-wire.ts'

test.each([
  ['invalidArguments', usage('too many arguments.')],
  ['invalidOptions', invalidOption('queues')],
  ['unknownCommand', unknownCommand('backup')],
  ['wrongState', wrongState('running')],
  ['starting', wrongState('running', 'waiting for rabbit@b')],
])('%s reaches ctl whatever its text is', (expected, failure) => {
  const frame = encodeFrame({ kind: 'reply', reply: { ...failure, text: 'reworded' } })

  expect(decodeFrame(frame).reply.reason).toBe(expected)
})
