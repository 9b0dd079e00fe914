/** Removes credentials from text that is about to be logged or shown. It is a safety net: callers still leave out known secrets. */

export const REDACTED = '...'

/**
 * The password may contain an unescaped `@` or `/`, so the match extends to the last `@`. Digits followed by a slash
 * are a port. The lengths are bounded to keep the search linear.
 */
const URL_PASSWORD = /(:\/\/[^\s:/]{0,256}:)(?!\d{1,5}\/)[^\s",]{1,512}@/g
const SECRET_PARAMETER = /([?&](?:auth|password|(?:client_)?secret|(?:access_|id_|refresh_)?token|api_?key)=)[^\s&"]+/gi

/** Hides passwords in URLs, and the values of query parameters that usually carry credentials. */
export function redact(text: string): string {
  if (!text.includes('@') && !text.includes('=')) return text // Neither pattern can match.
  return text.replace(URL_PASSWORD, `$1${REDACTED}@`).replace(SECRET_PARAMETER, `$1${REDACTED}`)
}
