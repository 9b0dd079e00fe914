/** Recognises a cluster that is configured for Bitnami's image, whose scripts have their own variables and paths. */
import type { FileSources } from '../file/config-files.ts'

const JOIN_VARIABLE = 'RABBITMQ_CLUSTER_NODE_NAME'
const CONFIG_FILES = ['/bitnami/rabbitmq/conf/rabbitmq.conf', '/bitnami/rabbitmq/conf/custom.conf']

/** Explains why a container without peer discovery would be a separate cluster. Undefined if it would not. */
export function bitnamiRefusalOf({ environment, readFile }: FileSources): string | undefined {
  if (!environment['WARREN_VOLUME']) return undefined
  const hasDiscovery = (file: string): boolean => {
    const content = readFile(file)
    return content.ok && /^[ \t\uFEFF]*cluster_formation\./m.test(content.value)
  }
  const source = environment[JOIN_VARIABLE] ? JOIN_VARIABLE : CONFIG_FILES.find(hasDiscovery)
  if (source === undefined) return undefined
  return (
    `${source} configures a cluster only in Bitnami's image. On every node, set RABBITMQ_NODENAME and ` +
    "RABBITMQ_ERLANG_COOKIE, and cluster_formation.* in /etc/rabbitmq/rabbitmq.conf; or use Warren's Helm chart"
  )
}
