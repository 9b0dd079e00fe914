/** The part of this package that an I/O thread needs. The other modules would cost each thread memory and start time. */

export { collectGarbage, IdleHeap } from '../heap/idle-collection.ts'
export { TrustedProxies } from '../http/trusted-proxies.ts'
export { hasFreeDescriptors } from '../resources/file-descriptors.ts'
export { normalAddress, normalIpv6 } from '../sockets/normal-address.ts'
export { acceptedBytesOf, acceptedSocket, descriptorOf } from '../sockets/socket-handles.ts'
export { CertificateCopy, type CertificateSnapshot, type ListenerCertificates } from '../tls/certificate-copy.ts'
export { awaitHello, HandshakeQueue, type HandshakeScheduler } from '../tls/handshake-queue.ts'
export { namedSuiteFacts, tlsFacts } from '../tls/tls-facts.ts'
export { guardedOptions, guardTls } from '../tls/tls-guard.ts'
export { WaitingList } from '../tls/waiting-list.ts'
