/** The names and texts with which an operator labels a cluster or a node. */
import { family, lenient, optional } from '../values/setting.ts'
import { text } from '../values/setting-type.ts'

const TAGS = { memberName: 'name', type: text('a text', 'production') }

export const LABEL_SETTINGS = lenient({
  clusterTags: family({
    ...TAGS,
    key: 'cluster_tags',
    text: 'Tags of the cluster, shown in `/api/overview`. Each start stores them in the global parameter `cluster_tags`.',
  }),
  nodeTags: family({
    ...TAGS,
    key: 'node_tags',
    text: "Tags of this node, shown in `/api/overview` and `ctl status`. A queue's `member-placement-tag` names one of them.",
  }),
  productName: optional({
    key: 'product.name',
    type: text('a name', 'Orders'),
    defaultText: 'Warren',
    text: 'Product name in `/api/overview` and `ctl status`.',
    environment: ['RABBITMQ_PRODUCT_NAME'],
  }),
  productVersion: optional({
    key: 'product.version',
    type: text('a version', '1.0'),
    defaultText: "Warren's version",
    text: 'Product version in `/api/overview` and `ctl status`.',
    environment: ['RABBITMQ_PRODUCT_VERSION'],
  }),
  motdFile: optional({
    key: 'motd_file',
    type: text('a file name', '/etc/warren/motd'),
    text: 'File whose text the node logs when it starts.',
    environment: ['RABBITMQ_MOTD_FILE'],
  }),
})
