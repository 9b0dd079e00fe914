/** The frame of the pages that the server renders. They have no scripts. */
import type { Reply } from '../http/reply.ts'

export const STYLESHEET_PATH = '/page.css'
export const STYLESHEET = `:root{color-scheme:light dark;font:15px/1.5 system-ui,sans-serif;--line:#8884;--link:#0b5cad}
@media (prefers-color-scheme:dark){:root{--link:#8ab8ff}}
body{max-width:68rem;margin:0 auto;padding:1rem 1.5rem 4rem}
a{color:var(--link)}h2{margin-top:2.2rem}code{font:.9em ui-monospace,monospace;overflow-wrap:anywhere}
nav{display:flex;flex-wrap:wrap;gap:.3rem 1.2rem}
details{border-top:1px solid var(--line);padding:.35rem 0}details>:not(summary){margin:.7rem 0 .7rem 1.1rem}
summary{cursor:pointer}summary b{display:inline-block;width:4.2rem;font-size:.85em}summary code{margin-right:1rem}
table{border-collapse:collapse}th,td{border:1px solid var(--line);padding:.25rem .7rem;text-align:left}
th{background:#8882}td code{overflow-wrap:normal}
form,label{display:grid;gap:.4rem;max-width:22rem}form{gap:1rem}input,button{font:inherit;padding:.5rem}
`
const HEADERS = {
  'cache-control': 'no-store',
  'content-security-policy':
    "default-src 'none'; style-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
  'referrer-policy': 'no-referrer',
}

export function escapeHtml(text: string): string {
  return text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`)
}

/** `body` is HTML. `root` leads from the page to the console's path; it is relative, so that it works behind a proxy. */
export function htmlPage(title: string, body: string, root: '.' | '..'): Reply {
  const html = `<!doctype html>
<html lang="en">
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>${escapeHtml(title)}</title>
<link rel="stylesheet" href="${root}${STYLESHEET_PATH}"></head>
<body><main>\n<h1>${escapeHtml(title)}</h1>\n${body}\n</main></body>
</html>\n`
  return { kind: 'text', type: 'text/html; charset=utf-8', parts: [html], headers: HEADERS }
}
