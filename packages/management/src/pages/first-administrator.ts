/** The page of the setup link: it creates the first administrator and signs that user in to the console. */
import type { IncomingMessage } from 'node:http'
import type { UserName } from '@warren/kernel'
import { type AppControl, addUser, type NodeControl, runAction, setPermissions } from '@warren/operations'
import type { Sessions } from '../access/sessions.ts'
import type { SetupLink } from '../access/setup-link.ts'
import { accepted } from '../endpoint/action-endpoint.ts'
import { HttpError } from '../http/http-error.ts'
import type { Reply } from '../http/reply.ts'
import { readBody } from '../http/request-body.ts'
import { escapeHtml, htmlPage } from './html.ts'

const FORM_BYTES_MAX = 10_000

interface SetupDependencies {
  readonly node: NodeControl
  readonly app: AppControl
  readonly setupLink: SetupLink | undefined
  readonly sessions: Sessions
}

/** Shows the form, and handles its submission. */
export async function firstAdministrator(
  { node, app, setupLink, sessions }: SetupDependencies,
  request: IncomingMessage,
  query: URLSearchParams,
): Promise<Reply> {
  const form = request.method === 'POST' ? new URLSearchParams(String(await readBody(request, FORM_BYTES_MAX))) : query
  const key = form.get('key') ?? ''
  if (setupLink?.isValid(app, key) !== true)
    return page('<p>This link is no longer valid. It can be used once, within 30 minutes of the first start.</p>')
  if (request.method !== 'POST') return page(formText(key, ''))
  const [name, password] = [form.get('username') ?? '', form.get('password') ?? '']
  if (name === '' || password === '') return page(formText(key, 'Enter a username and a password.'))
  if (app.metadata.user(name as UserName) !== undefined)
    return page(formText(key, 'There is already a user of that name.'))
  const problem = node.settings.passwordProblem(password)
  if (problem !== undefined) return page(formText(key, `The password was rejected: ${problem}.`))
  if (!setupLink.claim()) return page('<p>This link has just been used.</p>')
  const user = name as UserName // Checked by the metadata.
  try {
    accepted(await runAction({ node, app }, addUser, { name, password, tags: ['administrator'] }))
    for (const { name: vhost } of app.metadata.vhosts()) {
      accepted(
        await runAction({ node, app }, setPermissions, { user, vhost, configure: '.*', write: '.*', read: '.*' }),
      )
    }
  } catch (error) {
    setupLink.release()
    if (!(error instanceof HttpError)) throw error
    return page(formText(key, 'The user could not be created: the name is invalid, or the cluster is unavailable.'))
  }
  const record = app.metadata.user(user)
  const cookie = record === undefined ? {} : { 'set-cookie': await sessions.begin(app, request, record) }
  return { kind: 'empty', status: 303, headers: { location: './', ...cookie } }
}

function formText(key: string, problem: string): string {
  const detail = problem === '' ? '' : `<p role="alert">${escapeHtml(problem)}</p>\n`
  return `<p>This user gets all permissions in the whole cluster. The form can be used once.</p>
${detail}<form method="post" action="first-administrator">
<input type="hidden" name="key" value="${key}">
<label>User name <input name="username" autocomplete="username" required autofocus></label>
<label>Password <input name="password" type="password" autocomplete="new-password" minlength="8" required></label>
<button>Create and sign in</button>
</form>`
}

function page(text: string): Reply {
  return htmlPage('Create the first administrator', text, '.')
}
