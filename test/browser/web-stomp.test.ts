// @stomp/stompjs with its default settings, in Chromium.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { resolve } from 'node:path'
import { startBroker } from '@warren/server'
import { chromiumPath, visit } from '@warren/testkit/browser'
import { expect, onTestFinished, test } from 'vitest'

const LIBRARY = resolve(import.meta.dirname, '../../node_modules/@stomp/stompjs/bundles/stomp.umd.js')

/** Runs in the page. */
async function exchangeMessages(brokerURL: string) {
  const client = new globalThis.StompJs.Client({ brokerURL })
  const failure = new Promise((_, fail) => {
    client.onStompError = ({ body }) => fail(new Error(body))
    client.onWebSocketError = () => fail(new Error('the WebSocket failed'))
  })
  const wait = (begin) => Promise.race([failure, new Promise(begin)])
  const connected = await wait((done) => {
    client.onConnect = done
    client.activate()
  })
  const received = []
  await wait((done) => {
    const take = (message) => {
      received.push([message.headers.note, message.headers.redelivered, [...message.binaryBody]])
      if (received.length === 1) message.nack()
      else message.ack()
      if (received.length === 2)
        client.publish({ destination: '/topic/room.7', binaryBody: Uint8Array.of(0, 255), headers: { note: '' } })
      if (received.length === 3) done()
    }
    client.subscribe('/topic/room.*', take, { ack: 'client' })
    client.publish({ destination: '/topic/room.7', body: 'ü', headers: { note: 'c:\nd' } })
  })
  const { protocol } = client.webSocket
  await client.deactivate()
  return { protocol, heartbeats: connected.headers['heart-beat'], received }
}

test.skipIf(chromiumPath() === undefined)('a page exchanges text and binary messages over WebSocket', async () => {
  const broker = await startBroker({ protocols: ['web-stomp'] })
  onTestFinished(() => broker.stop())
  const site = createServer((_, response) => response.setHeader('content-type', 'text/html').end('<p>application'))
  await once(site.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void site.close())
  const base = `http://127.0.0.1:${site.address().port}/`
  const { page, complaints, close } = await visit(base)
  onTestFinished(close)
  await page.goto(base)
  await page.addScriptTag({ path: LIBRARY })
  expect(await page.evaluate(exchangeMessages, broker.urls['web-stomp'])).toEqual({
    protocol: 'v12.stomp',
    heartbeats: '10000,10000',
    received: [
      ['c:\nd', 'false', [0xc3, 0xbc]],
      ['c:\nd', 'true', [0xc3, 0xbc]],
      ['', 'false', [0, 255]],
    ],
  })
  expect(complaints).toEqual([])
})
