/** Moves definitions and messages between RabbitMQ and Warren while clients keep running. */
export { MigrationSupervisor } from './carrying/migration-supervisor.ts'
export * from './migrate.ts'
export type { MigrationPlan } from './migration-plan.ts'
export { migrationStatus } from './migration-status.ts'
export { migrationOf, type Side } from './state/migration-record.ts'
export * from './state/migration-request.ts'
export { verifyMigration } from './verify-migration.ts'
