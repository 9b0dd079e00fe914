/** Shell commands with copy buttons. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { user } from '../state/session.ts'
import { type ApiRequest, curlLine } from '../text/shell.ts'

/** Addresses the node that served the page, as the signed-in user. */
export function ownCurlLine(request: ApiRequest): string {
  const base = new URL('.', location.href.replace(/#.*/, '')).href
  return curlLine(request, { base, user: user.value?.name ?? '' })
}

export function CommandLines({ lines }: { readonly lines: readonly string[] }): JSX.Element {
  const [copied, setCopied] = useState('')
  return (
    <>
      {lines.map((line) => (
        <div key={line} class="command">
          <pre>{line}</pre>
          {/* The clipboard API is only available on localhost and over TLS. */}
          {isSecureContext ? (
            <button
              type="button"
              class="small"
              onClick={() => {
                navigator.clipboard.writeText(line).then(
                  () => setCopied(line),
                  () => setCopied(''),
                )
              }}
            >
              {copied === line ? 'Copied' : 'Copy'}
            </button>
          ) : null}
        </div>
      ))}
    </>
  )
}
