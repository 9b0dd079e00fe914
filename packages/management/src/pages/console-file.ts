/** Serves the console's files. The page is never cached; the other files have content hashes in their names. */
import { siteFile } from '@warren/console'
import type { Reply } from '../http/reply.ts'

/** The console renders user input only as text. If it ever failed to, this policy would block scripts and requests. */
const POLICY = [
  ...["default-src 'none'", "script-src 'self'", "style-src 'self'", "img-src 'self'", "font-src 'self'"],
  ...["connect-src 'self'", "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'"],
  ...["require-trusted-types-for 'script'", "trusted-types 'none'"],
].join('; ')

/** Returns undefined if the console has no such file. */
export async function consoleFile(path: string): Promise<Reply | undefined> {
  const file = await siteFile(path === '/' ? 'index.html' : path.slice(1))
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
