<?xml version="1.0" encoding="UTF-8"?>
<!-- Made up, after a server of maps: the answer of its catalogue service, whose record describes nothing. -->
<csw:GetRecordsResponse xmlns:csw="http://www.opengis.net/cat/csw/2.0.2">
  <csw:SearchResults numberOfRecordsMatched="1" numberOfRecordsReturned="1">
    <gmd:MD_Metadata xmlns:gmd="http://www.isotc211.org/2005/gmd" xmlns:gco="http://www.isotc211.org/2005/gco">
      <gmd:dataSetURI>
        <gco:CharacterString>https://maps.lowland.example/geonetwork/srv/eng/catalog.search#/metadata/1</gco:CharacterString>
      </gmd:dataSetURI>
    </gmd:MD_Metadata>
  </csw:SearchResults>
</csw:GetRecordsResponse>
