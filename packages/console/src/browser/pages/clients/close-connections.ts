import { confirmAction, reason } from '../../parts/confirmation.tsx'
import { apiPath } from '../../state/api.ts'
import type { Connection } from '../../state/api-types.ts'
import { isAdministrator, user } from '../../state/session.ts'
import { counted } from '../../text/amounts.ts'

type Asked = Pick<Connection, 'name' | 'user_provided_name' | 'user'>

function reasonHeader(): Readonly<Record<string, string>> {
  // A header value is one character per byte, without control characters.
  const why = String.fromCharCode(...new TextEncoder().encode(reason.value.replace(/\p{Cc}/gu, ' ').trim()))
  return why === '' ? {} : { 'x-reason': why }
}

/** Monitoring users see all connections but can only close their own. */
export function mayClose({ user: of }: Pick<Connection, 'user'>): boolean {
  return isAdministrator.value || of === user.value?.name
}

export function confirmClose(connections: readonly Asked[], done: () => void): void {
  const [first] = connections
  const isOne = connections.length === 1
  const what = isOne
    ? `connection ${first?.user_provided_name ?? first?.name}`
    : counted(connections.length, 'connection')
  confirmAction({
    title: `Close ${what}?`,
    lines: ['Unacknowledged messages will be requeued. Most clients reconnect automatically.'],
    typed: isOne ? undefined : String(connections.length),
    hasReason: true,
    button: `Close ${isOne ? 'connection' : what}`,
    steps: connections.map(({ name, user_provided_name: own }) => ({
      name: own === undefined ? name : `${own}, ${name}`,
      request: { method: 'DELETE', path: apiPath('connections', name) },
      headers: reasonHeader,
    })),
    onSuccess: () => done(),
  })
}
