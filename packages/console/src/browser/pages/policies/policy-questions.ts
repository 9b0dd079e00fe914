import { confirmAction } from '../../parts/confirmation.tsx'
import { apiPath, callApi } from '../../state/api.ts'
import type { Policy } from '../../state/api-types.ts'
import type { PolicyKind } from './policy-form.tsx'

export function confirmDeletePolicy(kind: PolicyKind, { vhost, name, pattern }: Policy, onDone?: () => void): void {
  confirmAction({
    title: `Delete policy ${name}?`,
    vhost,
    lines: [
      `Objects matching “${pattern}” will use the matching policy with the next highest priority, if any`,
      'Queues mirrored only by this policy will lose their mirrors',
    ],
    button: 'Delete policy',
    steps: [{ name, run: () => callApi(apiPath(kind, vhost, name), { method: 'DELETE' }) }],
    onDone: (failed) => {
      if (failed.length === 0) onDone?.()
    },
  })
}
