/** What is not JSON: what there is below `/api`, and the program `rabbitmqadmin`. By default none needs a login. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Answer } from '../http/answer.ts'
import type { Resources } from '../http/endpoint.ts'

const PROGRAM = join(import.meta.dirname, 'rabbitmqadmin')
export const API_REFERENCE = '/api/index.html'
const CLI = '/cli/index.html'
const MOVED: Readonly<Record<string, string>> = {
  '/api': API_REFERENCE,
  '/api/': API_REFERENCE,
  '/cli': CLI,
  '/cli/': CLI,
}

/** Undefined where there is none. `prefix` stands before each path outside. */
export async function pageAt(path: string, prefix: string, resources: Resources): Promise<Answer | undefined> {
  const moved = MOVED[path]
  if (moved !== undefined) return movedTo(prefix + moved)
  if (path === API_REFERENCE) return page('HTTP API', apiText(resources))
  if (path === CLI) return page('rabbitmqadmin', CLI_TEXT)
  if (path !== '/cli/rabbitmqadmin') return undefined
  return { kind: 'text', type: 'application/octet-stream', parts: [await readFile(PROGRAM, 'utf8')] }
}

export function movedTo(location: string): Answer {
  return { kind: 'empty', status: 301, headers: { location } }
}

const CLI_TEXT = `<p>A program for the command line that uses this API. It needs Python 3 and nothing else.</p>
<p><a href="rabbitmqadmin">Download</a> it, make it executable (<code>chmod +x rabbitmqadmin</code>), and begin with
<code>rabbitmqadmin --help</code>.</p>`

function apiText(resources: Resources): string {
  const rows = Object.entries(resources).map(
    ([path, methods]) => `<tr><td><code>/api${path}</code></td><td>${Object.keys(methods).join(' ')}</td></tr>`,
  )
  return `<table>\n<tr><th>path</th><th>methods</th></tr>\n${rows.join('\n')}\n</table>`
}

function page(title: string, text: string): Answer {
  const head = `<!doctype html>\n<html lang="en">\n<head><meta charset="utf-8"><title>${title}</title></head>\n`
  const parts = [`${head}<body>\n<h1>${title}</h1>\n${text}\n</body>\n</html>\n`]
  return { kind: 'text', type: 'text/html; charset=utf-8', parts }
}
