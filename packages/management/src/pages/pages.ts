/** The console's files, and the fixed pages and downloads. None of them needs authentication. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { siteFile } from '@warren/console'
import type { Reply } from '../http/reply.ts'
import { htmlPage, STYLESHEET, STYLESHEET_PATH } from './html.ts'

const PROGRAM = join(import.meta.dirname, 'rabbitmqadmin')
const CLI_TEXT = `<p>A command-line tool for the HTTP API. It needs only Python 3.</p>
<p><a href="rabbitmqadmin">Download</a> it, make it executable (<code>chmod +x rabbitmqadmin</code>), and run
<code>rabbitmqadmin --help</code>.</p>`

/** Returns undefined if there is no such page. `prefix` is `management.path_prefix`. */
export async function staticPageAt(path: string, prefix: string): Promise<Reply | undefined> {
  if (/^\/(?:api|cli)\/?$/.test(path)) return movedTo(`${prefix}${path.replace(/\/$/, '')}/index.html`)
  if (path === STYLESHEET_PATH) return { kind: 'text', type: 'text/css; charset=utf-8', parts: [STYLESHEET] }
  if (path === '/cli/index.html') return htmlPage('rabbitmqadmin', CLI_TEXT, '..')
  if (path !== '/cli/rabbitmqadmin') return undefined
  return { kind: 'text', type: 'application/octet-stream', parts: [await readFile(PROGRAM, 'utf8')] }
}

export function movedTo(location: string): Reply {
  return { kind: 'empty', status: 301, headers: { location } }
}

/** The console renders user input only as text. If it ever failed to, this policy would block scripts and requests. */
const POLICY = [
  ...["default-src 'none'", "script-src 'self'", "style-src 'self'", "img-src 'self'", "font-src 'self'"],
  ...["connect-src 'self'", "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'"],
  ...["require-trusted-types-for 'script'", "trusted-types 'none'"],
].join('; ')

/** Returns undefined if the console has no such file. */
export function consoleFile(path: string): Reply | undefined {
  const file = siteFile(path === '/' ? 'index.html' : path.slice(1))
  if (file === undefined) return undefined
  const { type, bytes, isPage } = file
  const headers = {
    'cache-control': isPage ? 'no-cache' : 'public, max-age=31536000, immutable',
    'content-security-policy': POLICY,
    'referrer-policy': 'no-referrer',
    'x-content-type-options': 'nosniff',
  }
  return { kind: 'gzipped', type, bytes, headers }
}
