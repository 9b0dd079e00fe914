// This file is the entry point `@warren/config/service`. It imports little, because ctl loads it at every start.
export { FILES } from '../file/file-system.ts'
export { settlePluginsFile, storeIgnoredSettings } from './formats/ignored-settings.ts'
export { installationIn, installationOf, SERVICE_FLAG } from './installation.ts'
export { describeService, nodeFilesOf } from './service-description.ts'
export { readUnit, shippedUnit, type Unit } from './systemd-unit.ts'
export type { BindMount, Credential } from './unit-files.ts'
