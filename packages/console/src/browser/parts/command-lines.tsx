/** Lines for a shell, each with a button that copies it. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { user } from '../state/session.ts'
import { type ApiRequest, curlLine } from '../text/shell.ts'

/** To the node that has served the page, as the user who is signed in. */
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
          {/* Browsers have a clipboard only for pages of this machine, and under TLS. */}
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
