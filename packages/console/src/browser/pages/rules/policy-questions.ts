/** What is asked before a policy goes. */
import { askFirst } from '../../parts/question.tsx'
import { apiPath, ask } from '../../state/api.ts'
import type { Policy } from '../../state/shapes.ts'
import type { PolicyKind } from './policy-form.tsx'

export function askToDeletePolicy(kind: PolicyKind, { vhost, name, pattern }: Policy, onDone?: () => void): void {
  askFirst({
    title: `Delete policy ${name}?`,
    vhost,
    lines: [
      `What matches “${pattern}” follows the policy with the next priority, or none`,
      'Queues that were mirrored by it alone keep their messages on one node',
    ],
    button: 'Delete policy',
    steps: [{ name, run: () => ask(apiPath(kind, vhost, name), { method: 'DELETE' }) }],
    onDone: (failed) => {
      if (failed.length === 0) onDone?.()
    },
  })
}
