/**
 * Merges the metrics of a node group into those of one node. Dashboards and alerts join series by their instance, and
 * expect one identity for each.
 */
import { ITEM_US } from '@warren/kernel'
import { inSlices } from '@warren/operations'

/** These describe the machine or the cluster, so the first node's samples stand for the group. */
const OF_FIRST_NODE =
  /^(?:erlang_|(?:identity|build)_info$|cluster_|failure_domain_|raft_|standby_|disk_space_|certificate_|unreachable_|node_is_standby$|(?:user|vhost)_limit$)/
/** Flags, ages and lags, of which the worst counts. All other metrics are summed. */
const HIGHEST = /^alarms_|_(?:alarm|info|state|(?:age|lag|delay)_seconds|max_offset_lag|timestamp)$/
const PREFIX = /^rabbitmq_(?:detailed_)?/

interface Family {
  readonly comments: Set<string>
  /** By the name and labels of the series. */
  readonly values: Map<string, number>
  readonly rule: 'first' | 'highest' | 'sum'
}

/** Each node's text is in parts that end with a line. The first node comes first. */
export async function mergeMetrics(nodes: readonly Iterable<string>[]): Promise<Iterable<string>> {
  const families = new Map<string, Family>()
  const slices = inSlices()
  for (const [index, parts] of nodes.entries()) {
    let family: Family | undefined
    await slices.each(linesOf(parts), ITEM_US.metricLine, (line) => {
      if (line.startsWith('#')) family = addComment(families, line)
      else if (family !== undefined && (index === 0 || family.rule !== 'first')) addSample(family, line)
    })
  }
  return textOf(families.values())
}

function* linesOf(parts: Iterable<string>): Iterable<string> {
  for (const part of parts) for (const [line] of part.matchAll(/[^\n]+/g)) yield line
}

function addComment(families: Map<string, Family>, line: string): Family {
  const [, , name = ''] = line.split(' ', 3)
  const family = families.get(name) ?? {
    comments: new Set(),
    values: new Map(),
    rule: ruleOf(name.replace(PREFIX, '')),
  }
  families.set(name, family)
  family.comments.add(line)
  return family
}

function ruleOf(name: string): Family['rule'] {
  if (OF_FIRST_NODE.test(name)) return 'first'
  return HIGHEST.test(name) ? 'highest' : 'sum'
}

function addSample({ values, rule }: Family, line: string): void {
  const at = line.lastIndexOf(' ')
  const series = line.slice(0, at)
  const value = Number(line.slice(at + 1))
  const known = values.get(series)
  if (known === undefined) values.set(series, value)
  else values.set(series, rule === 'sum' ? known + value : Math.max(known, value))
}

function* textOf(families: Iterable<Family>): Iterable<string> {
  for (const { comments, values } of families) {
    for (const comment of comments) yield `${comment}\n`
    for (const [series, value] of values) yield `${series} ${value}\n`
  }
}
