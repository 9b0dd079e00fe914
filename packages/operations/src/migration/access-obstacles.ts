/** Rights that the user of a migration lacks on the RabbitMQ, in sentences. */
import { compilePattern } from '@warren/model'
import type { JsonObject } from '../definitions/definition-document.ts'
import { type NamedQueue, wayExchange } from './carrying/way-exchanges.ts'

/** What the shovels need there: to read each queue, and to write to the exchange that leads to it. */
export function accessObstacles(
  permissions: readonly JsonObject[],
  user: string,
  carried: readonly NamedQueue[],
): readonly string[] {
  const byVhost = new Map<string, string[]>()
  for (const { vhost, name } of carried) {
    const names = byVhost.get(vhost)
    if (names === undefined) byVhost.set(vhost, [name])
    else names.push(name)
  }
  return [...byVhost].flatMap(([vhost, names]) => {
    const rights = permissions.find((one) => one['user'] === user && one['vhost'] === vhost)
    const matches = (pattern: unknown, text: string): boolean => {
      const compiled = compilePattern(String(pattern ?? '^$'))
      return compiled.ok && compiled.value.matches(text)
    }
    const unread = names.find((name) => !matches(rights?.['read'], name))
    const unwritten = names
      .map((name) => wayExchange(name) ?? 'amq.default')
      .find((name) => !matches(rights?.['write'], name))
    if (unread === undefined && unwritten === undefined) return []
    const what = unread === undefined ? `write to exchange "${unwritten}"` : `read queue "${unread}"`
    return [
      `user "${user}" may not ${what} in vhost "${vhost}" there: rabbitmqctl set_permissions -p ${shellWord(vhost)} ${shellWord(user)} '.*' '.*' '.*'`,
    ]
  })
}

function shellWord(text: string): string {
  return /^[\w/.@-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`
}
