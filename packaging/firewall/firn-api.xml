<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Firn API</short>
  <description>Remote access to the REST API and the dashboard of a Firn node.</description>
  <port protocol="tcp" port="8420"/>
</service>
