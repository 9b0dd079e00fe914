/** The default user and virtual host, which are created when a cluster first starts. */
import { family, single } from '../values/setting.ts'
import { BOOLEAN, PATTERN, text } from '../values/setting-type.ts'

export const FIRST_BOOT_SETTINGS = {
  defaultUser: single({
    key: 'default_user',
    type: text('a user name', 'guest'),
    default: 'guest',
    text: 'The user that a new cluster starts with. If definitions are configured, this user is created only if neither its name nor its password is guest.',
    environment: ['RABBITMQ_DEFAULT_USER'],
  }),
  defaultPassword: single({
    key: 'default_pass',
    type: text('a password', 'guest'),
    default: 'guest',
    text: 'Password of the default user.',
    environment: ['RABBITMQ_DEFAULT_PASS'],
    isSecret: true,
  }),
  defaultVhost: single({
    key: 'default_vhost',
    type: text('a virtual host name', '/'),
    default: '/',
    text: 'The virtual host that a new cluster starts with.',
    environment: ['RABBITMQ_DEFAULT_VHOST'],
  }),
  defaultUserTags: family({
    key: 'default_user_tags',
    memberName: 'tag',
    type: BOOLEAN,
    defaultText: 'administrator',
    text: 'Tags of the default user: `default_user_tags.administrator = true`.',
  }),
  defaultConfigure: permission('configure'),
  defaultWrite: permission('write'),
  defaultRead: permission('read'),
}

function permission(access: 'configure' | 'write' | 'read') {
  return single({
    key: `default_permissions.${access}`,
    type: PATTERN,
    default: '.*',
    text: `The default user's ${access} permission in the default virtual host.`,
  })
}
