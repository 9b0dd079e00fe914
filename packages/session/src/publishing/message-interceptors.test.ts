import { readContentProperties, tableToPlain } from '@warren/codec'
import { expect, test } from 'vitest'
import { ScriptedNode } from '../../test-support/scripted-node.ts'
import { contentOf } from '../../test-support/scripted-queue.ts'
import { CLIENT_ID, interceptIncoming } from './message-interceptors.ts'

function intercept(incomingInterceptors: object, origin: object) {
  const context = { ...new ScriptedNode({ incomingInterceptors }).context, clock: { wallMs: () => 5_678 } }
  const content = contentOf({ headers: { [CLIENT_ID]: 'claimed' } })
  const stamped = interceptIncoming(context, origin, content, 0, content.length) ?? content
  const { headers = [], timestamp } = readContentProperties(stamped, 0).value
  return { headers: tableToPlain(headers), timestamp }
}

test('the timestamp interceptor sets the property in seconds and a header in milliseconds', () => {
  expect(intercept({ timestamp: { overwrites: false } }, { isImpersonator: false })).toMatchObject({
    timestamp: 5,
    headers: { timestamp_in_ms: 5_678 },
  })
})

test.each([
  [true, { clientId: 'real' }, 'real'],
  [true, { isImpersonator: true }, 'claimed'],
  [true, { isImpersonator: false }, undefined],
  [false, { clientId: 'real' }, 'claimed'],
  [false, { isImpersonator: false }, 'claimed'],
])('with the client id interceptor set to %s, a message from %j has the client id %s', (stampsClientId, origin, id) => {
  expect(intercept({ stampsClientId }, origin).headers).toEqual({ [CLIENT_ID]: id })
})
