/** The modules that declare actions. Every action that one of them exports is in the registry. */
export * from './messages/resting-messages.ts'
export * from './vhosts/vhost-settings.ts'
