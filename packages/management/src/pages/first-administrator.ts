/** The page behind the link of an invitation: a name and a password, and its user is in the console. */

import type { IncomingMessage } from 'node:http'
import type { UserName } from '@warren/kernel'
import type { AppControl, NodeControl } from '@warren/operations'
import type { Invitation } from '../access/invitation.ts'
import type { Sessions } from '../access/sessions.ts'
import type { Answer } from '../http/answer.ts'
import { HttpRefusal } from '../http/refusal.ts'
import { readBody } from '../http/request-body.ts'
import { change } from '../routes/action-endpoint.ts'
import { escapeHtml, htmlPage } from './html.ts'

const FORM_BYTES_MAX = 10_000

export interface Invited {
  readonly node: NodeControl
  readonly app: AppControl
  readonly invitation: Invitation | undefined
  readonly sessions: Sessions
}

/** Shows the form, and takes it. */
export async function firstAdministrator(
  { node, app, invitation, sessions }: Invited,
  request: IncomingMessage,
  query: URLSearchParams,
): Promise<Answer> {
  const form = request.method === 'POST' ? new URLSearchParams(String(await readBody(request, FORM_BYTES_MAX))) : query
  const key = form.get('key') ?? ''
  if (invitation?.holds(app, key) !== true)
    return page('<p>This link holds no longer: it makes one administrator, within half an hour of the first start.</p>')
  if (request.method !== 'POST') return page(formText(key, ''))
  const [name, password] = [form.get('username') ?? '', form.get('password') ?? '']
  if (name === '' || password === '') return page(formText(key, 'A name and a password are needed.'))
  if (app.metadata.user(name as UserName) !== undefined) return page(formText(key, 'There is a user of that name.'))
  const problem = node.settings.passwordProblem(password)
  if (problem !== undefined) return page(formText(key, `The password is refused: ${problem}.`))
  if (!invitation.take()) return page('<p>Somebody else has just used this link.</p>')
  const user = name as UserName // Checked by the metadata.
  try {
    await change(
      { app },
      { kind: 'addUser', name: user, passwordHash: node.hashPassword(password), tags: ['administrator'] },
    )
    for (const { name: vhost } of app.metadata.vhosts())
      await change({ app }, { kind: 'setPermissions', user, vhost, configure: '.*', write: '.*', read: '.*' })
  } catch (error) {
    invitation.giveBack()
    if (!(error instanceof HttpRefusal)) throw error
    return page(formText(key, 'That did not work: the name may be one that is not allowed, or the cluster is busy.'))
  }
  const record = app.metadata.user(user)
  const cookie = record === undefined ? {} : { 'set-cookie': await sessions.begin(app, request, record) }
  return { kind: 'empty', status: 303, headers: { location: './', ...cookie } }
}

function formText(key: string, problem: string): string {
  const told = problem === '' ? '' : `<p role="alert">${escapeHtml(problem)}</p>\n`
  return `<p>It may do everything, on every node. This form can be used once.</p>
${told}<form method="post" action="first-administrator">
<input type="hidden" name="key" value="${key}">
<label>User name <input name="username" autocomplete="username" required autofocus></label>
<label>Password <input name="password" type="password" autocomplete="new-password" minlength="8" required></label>
<button>Make it, and sign in</button>
</form>`
}

function page(text: string): Answer {
  return htmlPage('The first administrator', text, '.')
}
