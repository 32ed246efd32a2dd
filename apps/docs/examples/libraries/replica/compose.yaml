x-environment: &environment
  FOUNDERS: 'a:7000,b:7000,c:7000'
  LISTEN: '0.0.0.0:7000'
  SECRET: '${SECRET}'
  DATA: /data/member
  PORT: 8080
x-service: &service
  image: tickets
  command: node service.mts
  restart: unless-stopped
  stop_grace_period: 30s
services:
  a:
    <<: *service
    environment: { <<: *environment, ADDRESS: 'a:7000' }
    volumes: ['a:/data']
  b:
    <<: *service
    environment: { <<: *environment, ADDRESS: 'b:7000' }
    volumes: ['b:/data']
  c:
    <<: *service
    environment: { <<: *environment, ADDRESS: 'c:7000' }
    volumes: ['c:/data']
volumes: { a: {}, b: {}, c: {} }
