// Takes the README's screenshot of the console, on the cluster of `npm start` with a sample shop as its clients.
//   node scripts/bootstrap.js scripts/console/picture.ts
import { statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { chromiumPath, openShop, signIn, visit } from '@warren/testkit/browser'
import { stop } from '../command-line.ts'

const FILE = join(resolve(import.meta.dirname, '../..'), 'packages/docs/console.png')
const AMQP_PORT = Number(process.env['WARREN_START_AMQP_PORT'] ?? 5672)
const HTTP_PORT = Number(process.env['WARREN_START_HTTP_PORT'] ?? 15672)
/** At this width the numbers fit into one row and the legends into two columns. */
const SIZE = { width: 1440, height: 900 }
/** This is long enough to fill the charts of the last minute. */
const SELLING_MS = 75_000
/** Every reader of the README downloads the image. */
const BYTES_MAX = 200_000

if (chromiumPath() === undefined) stop('There is no Chromium on the PATH; WARREN_CHROMIUM names one elsewhere.')
const base = `http://127.0.0.1:${HTTP_PORT}/`
const shop = await openShop([0, 1, 2].map((node) => `amqp://guest:guest@127.0.0.1:${AMQP_PORT + node}`))
const { page, close } = await visit(base, SIZE)
try {
  await signIn(page, base, { hash: '#/?range=minute' })
  console.log(`The shop sells for ${SELLING_MS / 1000} s ...`)
  await sleep(SELLING_MS)
  await page.screenshot({ path: FILE })
} finally {
  await close()
  await shop.stop()
}
const { size } = statSync(FILE)
if (size > BYTES_MAX) stop(`${FILE} has ${size} bytes; at most ${BYTES_MAX}`)
console.log(`${FILE}: ${size} bytes`)
