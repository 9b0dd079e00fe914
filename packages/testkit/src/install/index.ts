export { installDebianPackages } from './debian-packages.ts'
export * from './own-packages.ts'
export * from './reference-rabbitmq.ts'
export * from './started-program.ts'
