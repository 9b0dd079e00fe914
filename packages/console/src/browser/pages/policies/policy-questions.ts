import { askFirst } from '../../parts/confirmation.tsx'
import { apiPath, ask } from '../../state/api.ts'
import type { Policy } from '../../state/api-types.ts'
import type { PolicyKind } from './policy-form.tsx'

export function askToDeletePolicy(kind: PolicyKind, { vhost, name, pattern }: Policy, onDone?: () => void): void {
  askFirst({
    title: `Delete policy ${name}?`,
    vhost,
    lines: [
      `Objects matching “${pattern}” will use the matching policy with the next highest priority, if any`,
      'Queues mirrored only by this policy will lose their mirrors',
    ],
    button: 'Delete policy',
    steps: [{ name, run: () => ask(apiPath(kind, vhost, name), { method: 'DELETE' }) }],
    onDone: (failed) => {
      if (failed.length === 0) onDone?.()
    },
  })
}
