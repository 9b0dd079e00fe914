/**
 * Every key of `rabbitmq.conf` in RabbitMQ 3.7 to 4.4.2 and its bundled plugins, from the mappings in their schema
 * files. `$` stands for a name of the operator's choice.
 */

/** The options of each group in TLS_GROUPS. Not every version has all of them in every group. */
export const TLS_OPTIONS = `
backlog bypass_pem_cache cacertfile cacerts.$ cert certfile ciphers.$ client_renegotiation compress crl_check
crl_sources.$ crl_sources.$.path crl_sources.$.timeout depth dh dhfile fail_if_no_peer_cert honor_cipher_order
honor_ecc_order hostname_verification idle_timeout inactivity_timeout ip key.DSAPrivateKey key.PrivateKeyInfo
key.RSAPrivateKey keyfile listener log_alert log_level max_connections max_keepalive password peer_verification port
psk_identity request_timeout reuse_session reuse_sessions secure_renegotiate shutdown_timeout sni verify versions.$`

export const TLS_GROUPS = `
amqp10_client.ssl_options amqp_client.ssl_options auth_http.ssl_options auth_ldap.ssl_options auth_oauth2.https
auth_oauth2.oauth_providers.$.https cluster_formation.consul.ssl_options cluster_formation.etcd.ssl_options
definitions.tls log.syslog.ssl_options management.listener.ssl_opts management.ssl prometheus.ssl ssl_options
trust_store.ssl_options web_amqp.ssl web_mqtt.ssl web_stomp.ssl`

export const TCP_OPTIONS = `
backlog buffer delay_send dontroute exit_on_close fd high_msgq_watermark high_watermark keepalive linger.on
linger.timeout low_msgq_watermark low_watermark nodelay port priority recbuf send_timeout send_timeout_close sndbuf
tos`

export const TCP_GROUPS =
  'mqtt.tcp_listen_options stomp.tcp_listen_options stream.tcp_listen_options tcp_listen_options'

export const PLAIN_KEYS = `
anonymous_login_pass anonymous_login_user background_gc_enabled background_gc_target_interval channel_max
channel_max_per_node cluster_exchange_limit cluster_keepalive_interval cluster_name cluster_partition_handling
cluster_queue_limit collect_statistics collect_statistics_interval connection_max consumer_disconnected_timeout
consumer_max_per_channel consumer_timeout default_pass default_queue_type default_user default_vhost
default_worker_pool_size delegate_count frame_max handshake_timeout heartbeat hipe_compile inet_dist_listen_max
inet_dist_listen_min initial_frame_max link_max_per_session load_definitions loopback_users
max_channels_per_connection max_connections max_message_size memory_monitor_interval message_store_shutdown_timeout
channel_tx_message_max consumer_timeout_response max_channels
mirroring_sync_batch_size mirroring_sync_max_throughput mnesia_table_loading_retry_limit
mnesia_table_loading_retry_timeout motd_file net_ticktime password_hashing_module prevent_startup_if_node_was_reset
proxy_protocol queue_index_embed_msgs_below queue_leader_locator queue_master_locator ranch_connection_max
reverse_dns_lookups session_max_per_connection ssl_allow_poodle_attack ssl_cert_login_from ssl_cert_login_san_index
ssl_cert_login_san_type ssl_handshake_timeout ssl_options tcp_listen_options total_memory_available_override_value
vhost_max vhost_restart_strategy vm_memory_calculation_strategy vm_memory_high_watermark_paging_ratio`

/** `group: key key` is group.key and group.key. */
export const GROUPED_KEYS = `
amqp10_client: ssl_options
amqp1_0: convert_amqp091_headers_to_app_props convert_app_props_to_amqp091_headers default_user default_vhost
amqp1_0: protocol_strict_mode
amqp_client: ssl_options
auth_backends: $ $.authn $.authz
auth_cache: cache_module cache_refusals cache_ttl cached_backend cached_backend.authn cached_backend.authz
auth_http: authorization_failure_disclosure connection_timeout http_method request_timeout resource_path ssl_options
auth_http: max_get_query_size pool_size topic_path user_path vhost_path
auth_ldap: connection_pool_size dn_lookup_attribute dn_lookup_base dn_lookup_bind dn_lookup_bind.password
auth_ldap: dn_lookup_bind.user_dn group_lookup_base idle_timeout log other_bind other_bind.password other_bind.user_dn
auth_ldap: port queries.resource_access queries.tags queries.topic_access queries.vhost_access servers servers.$
auth_ldap: ssl_options timeout use_ssl use_starttls user_bind_pattern user_dn_pattern
auth_mechanisms: $
auth_oauth2: additional_scopes_key algorithms.$ authorization_endpoint default_key default_oauth_provider
auth_oauth2: discovery.verify_https_endpoints discovery.verify_issuer
auth_oauth2: oauth_providers.$.discovery.verify_https_endpoints oauth_providers.$.discovery.verify_issuer
auth_oauth2: discovery_endpoint_params.$ discovery_endpoint_path end_session_endpoint issuer jwks_uri jwks_url
auth_oauth2: oauth_providers.$.algorithms.$ oauth_providers.$.authorization_endpoint oauth_providers.$.default_key
auth_oauth2: oauth_providers.$.discovery_endpoint_params.$ oauth_providers.$.discovery_endpoint_path
auth_oauth2: oauth_providers.$.end_session_endpoint oauth_providers.$.issuer oauth_providers.$.jwks_uri
auth_oauth2: oauth_providers.$.signing_keys.$ oauth_providers.$.token_endpoint preferred_username_claims
auth_oauth2: preferred_username_claims.$ require_exp resource_server_id resource_server_type
auth_oauth2: resource_servers.$.additional_scopes_key resource_servers.$.id resource_servers.$.oauth_provider_id
auth_oauth2: resource_servers.$.preferred_username_claims.$ resource_servers.$.require_exp
auth_oauth2: resource_servers.$.resource_server_type resource_servers.$.scope_aliases.$
auth_oauth2: resource_servers.$.scope_aliases.$.alias resource_servers.$.scope_aliases.$.scope
auth_oauth2: resource_servers.$.scope_pattern_syntax resource_servers.$.scope_prefix resource_servers.$.verify_aud
auth_oauth2: scope_aliases.$ scope_aliases.$.alias scope_aliases.$.scope scope_pattern_syntax scope_prefix
auth_oauth2: signing_keys.$ token_endpoint verify_aud
aws: prefer_imdsv2
channel_interceptor: priorities.$
classic_queue: default_version
cluster_formation: aws.access_key_id aws.ec2_instance_states.$ aws.hostname_path aws.hostname_path.$ aws.instance_tags
cluster_formation: aws.instance_tags.$ aws.region aws.secret_key aws.use_autoscaling_group aws.use_private_ip
cluster_formation: classic_config.nodes.$ consul.acl_token consul.cluster_name consul.deregister_after
cluster_formation: consul.domain_suffix consul.host consul.include_nodes_with_warnings consul.lock_prefix
cluster_formation: consul.lock_timeout consul.lock_wait_time consul.port consul.scheme consul.ssl_options consul.svc
cluster_formation: consul.svc_addr consul.svc_addr_auto consul.svc_addr_nic consul.svc_addr_use_nodename consul.svc_id
cluster_formation: consul.svc_meta consul.svc_meta.$ consul.svc_port consul.svc_tags consul.svc_tags.$ consul.svc_ttl
cluster_formation: consul.use_longname discovery_retry_interval discovery_retry_limit dns.hostname etcd.cluster_name
cluster_formation: etcd.endpoints etcd.endpoints.$ etcd.host etcd.key_prefix etcd.lock_timeout etcd.lock_wait_time
cluster_formation: etcd.node_ttl etcd.password etcd.port etcd.scheme etcd.ssl_options etcd.username
cluster_formation: internal_lock_retries k8s.address_type k8s.cert_path k8s.host k8s.hostname_suffix
cluster_formation: k8s.namespace_path k8s.ordinal_start k8s.port k8s.scheme k8s.seed_node k8s.service_name
cluster_formation: k8s.tls.cacertfile k8s.tls.certfile k8s.tls.fail_if_no_peer_cert k8s.tls.keyfile k8s.tls.verify
cluster_formation: k8s.token_path lock_retry_limit lock_retry_timeout node_cleanup.interval
cluster_formation: node_cleanup.only_log_warning node_type peer_discovery_backend proxy.http_proxy proxy.https_proxy
cluster_formation: proxy.proxy_exclusions.$ randomized_startup_delay_range.max randomized_startup_delay_range.min
cluster_formation: registration.enabled target_cluster_size_hint
cluster_partition_handling: pause_if_all_down.nodes.$ pause_if_all_down.recover
cluster_tags: $
credential_validator: min_length regexp validation_backend
credentials_obfuscation: cipher enabled hash iterations
default_limits: vhosts.$.max_connections vhosts.$.max_queues vhosts.$.pattern
default_permissions: configure read write
default_policies: operator.$.apply_to operator.$.classic_queues.ha_mode operator.$.classic_queues.ha_params
default_policies: operator.$.classic_queues.ha_sync_mode operator.$.classic_queues.queue_version
default_policies: operator.$.delivery_limit operator.$.expires operator.$.max_in_memory_bytes
default_policies: operator.$.max_in_memory_length operator.$.max_length operator.$.max_length_bytes
default_policies: operator.$.message_ttl operator.$.queue_pattern operator.$.vhost_pattern
default_user_tags: $
default_users: $.configure $.password $.read $.tags $.vhost_pattern $.write
definitions: hashing.algorithm https.url import_backend local.path skip_if_unchanged
deprecated_features: permit.$
disk_free_limit: absolute relative
distribution: listener.interface listener.port_range.max listener.port_range.min
erlang: K
event_exchange: protocol runtime_parameters.include_value vhost
exchange_types: local_random.enabled
federation: exchanges.connection_close_timeout exchanges.shutdown.link_batch_size exchanges.shutdown.throttle_delay
federation: exchanges.shutdown.timeout queues.connection_close_timeout queues.shutdown.link_batch_size
federation: queues.shutdown.throttle_delay queues.shutdown.timeout shutdown.link_batch_size shutdown.throttle_delay
federation: shutdown.timeout
http_dispatch: access_log_dir auth_backends.$ auth_backends.$.authn auth_backends.$.authz
listeners: ssl ssl.$ startup_delay tcp tcp.$
log: channel.file channel.level channel.rotation.compress channel.rotation.count channel.rotation.date
log: channel.rotation.size connection.file connection.level connection.rotation.compress connection.rotation.count
log: connection.rotation.date connection.rotation.size console console.color_esc_seqs.alert
log: console.color_esc_seqs.critical console.color_esc_seqs.debug console.color_esc_seqs.emergency
log: console.color_esc_seqs.error console.color_esc_seqs.info console.color_esc_seqs.notice
log: console.color_esc_seqs.warning console.formatter console.formatter.json.field_map
log: console.formatter.json.verbosity_map console.formatter.level_format console.formatter.plaintext.format
log: console.formatter.single_line console.formatter.time_format console.level console.stdio console.use_colors
log: default.level default.rotation.compress default.rotation.count default.rotation.date default.rotation.size dir
log: error_logger_format_depth exchange exchange.formatter exchange.formatter.json.field_map
log: exchange.formatter.json.verbosity_map exchange.formatter.level_format exchange.formatter.plaintext.format
log: exchange.formatter.single_line exchange.formatter.time_format exchange.level federation.file federation.level
log: federation.rotation.compress federation.rotation.count federation.rotation.date federation.rotation.size file
log: file.formatter file.formatter.json.field_map file.formatter.json.verbosity_map file.formatter.level_format
log: file.formatter.plaintext.format file.formatter.single_line file.formatter.time_format file.level
log: file.rotation.compress file.rotation.count file.rotation.date file.rotation.size journald journald.fields
log: journald.level mirroring.file mirroring.level mirroring.rotation.compress mirroring.rotation.count
log: mirroring.rotation.date mirroring.rotation.size queue.file queue.level queue.rotation.compress
log: queue.rotation.count queue.rotation.date queue.rotation.size ra.file ra.level ra.rotation.compress
log: ra.rotation.count ra.rotation.date ra.rotation.size summarize_process_state syslog syslog.facility
log: syslog.formatter syslog.formatter.json.field_map syslog.formatter.json.verbosity_map
log: syslog.formatter.level_format syslog.formatter.plaintext.format syslog.formatter.single_line
log: syslog.formatter.time_format syslog.host syslog.identity syslog.ip syslog.level syslog.multiline_mode syslog.port
log: syslog.protocol syslog.transport upgrade.file upgrade.level upgrade.rotation.compress upgrade.rotation.count
log: upgrade.rotation.date upgrade.rotation.size user.file user.level user.rotation.compress user.rotation.count
log: user.rotation.date user.rotation.size
loopback_users: $
management: cors.allow_origins cors.allow_origins.$ cors.max_age credential_encryption_secret csp.policy
management: db_cache_multiplier definitions.require_json_extension delegate_count disable_basic_auth disable_stats
management: enable_queue_totals enable_uaa headers.content_type_options headers.frame_options headers.referrer_policy
management: headers.xss_protection hsts.policy http.hide_allow_header http.max_body_size http_log_dir listener.ip
management: listener.port listener.server.compress listener.server.idle_timeout listener.server.inactivity_timeout
management: listener.server.max_keepalive listener.server.request_timeout listener.server.shutdown_timeout
management: listener.ssl listener.ssl_opts load_definitions login_session_timeout
management: oauth_authorization_endpoint_params.$ oauth_client_id oauth_client_secret oauth_disable_basic_auth
management: oauth_enabled oauth_initiated_logon_type oauth_metadata_url oauth_provider_url
management: oauth_resource_servers.$.disabled oauth_resource_servers.$.id oauth_resource_servers.$.label
management: oauth_resource_servers.$.oauth_authorization_endpoint_params.$ oauth_resource_servers.$.oauth_client_id
management: oauth_resource_servers.$.oauth_client_secret oauth_resource_servers.$.oauth_initiated_logon_type
management: oauth_resource_servers.$.oauth_metadata_url oauth_resource_servers.$.oauth_provider_url
management: oauth_resource_servers.$.oauth_response_type oauth_resource_servers.$.oauth_scopes
management: oauth_resource_servers.$.oauth_token_endpoint_params.$ oauth_response_type oauth_scopes
management: oauth_token_endpoint_params.$ path_prefix rates_mode require_auth_for_api_reference
management: listeners.ssl.$ listeners.tcp.$ polling_consumer.max_messages polling_consumer.max_payload_bytes
management: restrictions.operator_policy_changes.disabled restrictions.quorum_queue_replica_operations.disabled
management: sample_retention_policies.$.$ tcp.compress tcp.idle_timeout tcp.inactivity_timeout tcp.ip
management: tcp.max_connections tcp.max_keepalive tcp.port tcp.request_timeout tcp.shutdown_timeout uaa_client_id
management: uaa_client_secret uaa_location
management_agent: disable_metrics_collector filter_aggregated_queue_metrics_pattern
message_interceptors: $.$.$ incoming.$.overwrite
metadata_store: khepri.default_timeout khepri.snapshot_interval
mqtt: allow_anonymous default_pass default_user disconnect_on_unauthorized durable_queue_type exchange listeners.ssl
mqtt: listeners.ssl.$ listeners.tcp listeners.tcp.$ login_timeout mailbox_soft_limit max_connections
mqtt: max_packet_size_authenticated max_packet_size_unauthenticated max_session_expiry_interval_seconds
mqtt: max_topic_filters_per_packet max_user_properties_per_packet
mqtt: message_interceptors.$.$.$ num_acceptors.ssl num_acceptors.tcp prefetch proxy_protocol retained_message_store
mqtt: retained_message_store.max_messages retained_message_store.max_size_bytes
mqtt: retained_message_store_dets_sync_interval sparkplug ssl_cert_client_id_from ssl_cert_login
mqtt: ssl_cert_login_san_index ssl_cert_login_san_type subscription_ttl tcp_listen_options topic_alias_maximum vhost
node_tags: $
num_acceptors: ssl tcp
policies: max_definition_size max_name_length
product: name version
prometheus: authentication.enabled filter_aggregated_queue_metrics_pattern path return_per_object_metrics tcp.compress
prometheus: tcp.idle_timeout tcp.inactivity_timeout tcp.ip tcp.listener tcp.max_connections tcp.max_keepalive tcp.port
prometheus: listeners.ssl.$ listeners.tcp.$ tcp.request_timeout tcp.shutdown_timeout
queue_types: classic.enabled quorum.enabled stream.enabled
quorum_queue: commands_soft_limit compress_mem_tables compute_checksums
quorum_queue: continuous_membership_reconciliation.auto_remove continuous_membership_reconciliation.enabled
quorum_queue: continuous_membership_reconciliation.interval continuous_membership_reconciliation.target_group_size
quorum_queue: continuous_membership_reconciliation.trigger_interval initial_cluster_size
quorum_queue: max_append_entries_rpc_batch_size member_placement_tag
quorum_queue: property_equivalence.relaxed_checks_on_redeclaration segment_compute_checksums segment_max_entries
quorum_queue: segment_max_size_bytes snapshot_chunk_size wal_compute_checksums wal_max_batch_size wal_max_entries
quorum_queue: wal_max_size_bytes
raft: adaptive_failure_detector.detection_threshold adaptive_failure_detector.heartbeat_interval
raft: adaptive_failure_detector.poll_interval adaptive_failure_detector.scaling_factor data_dir segment_max_entries
raft: snapshot_chunk_size wal_hibernate_after wal_max_batch_size wal_max_entries wal_max_size_bytes
runtime_parameters: global.max_name_length global.max_value_size limits.$
shovel: delete_after_duration_floor local.max_credit operating_mode topology.predeclared
socket_writer: gc_threshold
sole_connection: default_timeout leader_wait_retry_timeout tick_interval
stomp: default_nack_requeue default_pass default_topic_exchange default_user default_vhost hide_server_info
stomp: implicit_connect listeners.ssl listeners.ssl.$ listeners.tcp listeners.tcp.$ login_timeout max_connections
stomp: max_frame_size max_frame_size_unauthenticated num_acceptors.ssl num_acceptors.tcp proxy_protocol ssl_cert_login
stomp: max_prefetch_count tcp_listen_options
stream: advertised_host advertised_port advertised_tls_host advertised_tls_port credits_required_for_unblocking
stream: data_dir frame_max heartbeat initial_credits initial_frame_max listeners.ssl listeners.ssl.$ listeners.tcp
stream: listeners.tcp.$ max_connections max_super_stream_partitions max_uncompressed_sub_entry_batch_size
stream: num_acceptors.ssl num_acceptors.tcp read_ahead read_ahead_limit replication.address_family
stream: replication.port_range.max replication.port_range.min ssl_cert_login tcp_listen_options
sysmon_handler: thresholds.busy_ports thresholds.busy_processes triggers.distribution_port triggers.port
sysmon_handler: triggers.process.garbage_collection triggers.process.heap_size
sysmon_handler: triggers.process.long_scheduled_execution
tracing: dir password username
trust_store: directory https_request_timeout providers.$ refresh_interval ssl_options url
vm_memory_high_watermark: absolute relative
web_amqp: allow_origins allow_origins.$ cowboy_opts.$ max_connections num_acceptors.ssl num_acceptors.tcp proxy_protocol
web_amqp: tcp.backlog tcp.ip tcp.listener tcp.port ws_opts.compress ws_opts.idle_timeout ws_opts.max_frame_size ws_path
web_mqtt: allow_origins allow_origins.$ cowboy_opts.idle_timeout cowboy_opts.max_empty_lines
web_mqtt: cowboy_opts.max_header_name_length cowboy_opts.max_header_value_length cowboy_opts.max_headers
web_mqtt: cowboy_opts.max_keepalive cowboy_opts.max_request_line_length cowboy_opts.timeout hsts.policy
web_mqtt: max_connections num_acceptors.ssl num_acceptors.tcp proxy_protocol tcp.backlog tcp.ip tcp.listener tcp.port
web_mqtt: use_file_handle_cache ws_opts.compress ws_opts.idle_timeout ws_opts.max_frame_size ws_path
web_stomp: allow_origins allow_origins.$ cowboy_opts.idle_timeout cowboy_opts.max_empty_lines
web_stomp: cowboy_opts.max_header_name_length cowboy_opts.max_header_value_length cowboy_opts.max_headers
web_stomp: cowboy_opts.max_keepalive cowboy_opts.max_request_line_length cowboy_opts.timeout hsts.policy
web_stomp: max_connections num_acceptors.ssl num_acceptors.tcp port proxy_protocol tcp.backlog tcp.ip tcp.listener
web_stomp: tcp.port use_file_handle_cache use_http_auth ws_frame ws_opts.compress ws_opts.idle_timeout
web_stomp: ws_opts.max_frame_size ws_path`
