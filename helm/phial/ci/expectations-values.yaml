expectations:
  - {id: billing}
  - {id: shop/web, min: 2}
  - {id: shop/backup, cron: "0 3,15 * * 1-5", tz: Europe/Berlin, grace: 30m, maxRun: 2h}
  - {id: shop/report, interval: 6h}
alerts:
  receivers:
    - pager http://alertmanager.monitoring:9093
    - 'shop https://push.example.com/shop format=text prefix=shop/ header="Priority: high"'
