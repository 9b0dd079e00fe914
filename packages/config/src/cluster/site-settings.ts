/** The site of a node, for a cluster with a standby site. */
import { fail, ok } from '@warren/kernel'
import { optional } from '../values/setting.ts'
import type { SettingType } from '../values/setting-type.ts'

/** The longest label in DNS and in Kubernetes. */
const SITE_LENGTH_MAX = 63

/** Names that differ only in letter case or in surrounding whitespace are one site. Otherwise a typo would add a standby. */
export const SITE: SettingType<string> = {
  right: `1 to ${SITE_LENGTH_MAX} letters, digits and the characters . _ -`,
  example: 'frankfurt',
  parse(text) {
    const name = text.trim()
    if (name.length > SITE_LENGTH_MAX) return fail(`longer than ${SITE_LENGTH_MAX} characters`)
    return /^[\w.-]+$/.test(name) ? ok(name.toLowerCase()) : fail('not a valid site name')
  },
}

export const SITE_SETTINGS = {
  site: optional({
    key: 'cluster_site',
    type: SITE,
    defaultText: 'default',
    text: "The site of this node, in any letter case. A node that joins a cluster with another name than the primary site's becomes a standby node: it copies the durable data and serves no clients. A cluster has at most two sites. The name is recorded when the node forms or joins a cluster, and a later change is ignored.",
    flag: '--site <name>',
    environment: ['WARREN_SITE'],
  }),
}
