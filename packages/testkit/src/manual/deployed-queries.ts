// Extracts the Prometheus queries from the dashboard and the alert rules in deploy/.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

const DEPLOY = join(import.meta.dirname, '../../../../deploy')
export const ALERTS = join(DEPLOY, 'prometheus-alerts.yml')

interface Dashboard {
  readonly panels: readonly { readonly targets?: readonly { readonly expr: string }[] }[]
}

/** With values in place of Grafana's variables. */
export function deployedQueries(): readonly string[] {
  const { panels } = JSON.parse(readFileSync(join(DEPLOY, 'grafana-dashboard.json'), 'utf8')) as Dashboard
  const shown = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr))
  const watched = Array.from(readFileSync(ALERTS, 'utf8').matchAll(/^ +expr: (.*)$/gm), ([, expr]) => expr ?? '')
  return [...shown, ...watched].map((query) =>
    query.replaceAll('$__rate_interval', '5m').replaceAll('$cluster', 'rabbit@localhost'),
  )
}

/** The metric names in a query, except Prometheus' own `up`. */
export function metricsIn(query: string): readonly string[] {
  const withoutLabels = query.replace(/\{[^}]*\}|\b(?:by|on|without|group_left) *\([^)]*\)/g, '')
  return withoutLabels.match(/\b(?:rabbitmq|erlang)_\w+/g) ?? []
}

export function labelsIn(query: string): readonly string[] {
  const chosen = Array.from(query.matchAll(/[{,] *(\w+)=~?"/g), ([, label]) => label ?? '')
  const grouped = Array.from(query.matchAll(/\b(?:by|without|group_left) *\(([^)]*)\)/g), ([, list]) => list ?? '')
  return [...chosen, ...grouped.flatMap((list) => list.split(/, */))]
}
