<mdb:MD_Metadata xmlns:mdb="http://standards.iso.org/iso/19115/-3/mdb/2.0" xmlns:mcc="http://standards.iso.org/iso/19115/-3/mcc/1.0" xmlns:cit="http://standards.iso.org/iso/19115/-3/cit/2.0" xmlns:mri="http://standards.iso.org/iso/19115/-3/mri/1.0" xmlns:srv="http://standards.iso.org/iso/19115/-3/srv/2.0" xmlns:gco="http://standards.iso.org/iso/19115/-3/gco/1.0">
<mdb:metadataIdentifier><mcc:MD_Identifier><mcc:code><gco:CharacterString>map-1</gco:CharacterString></mcc:code></mcc:MD_Identifier></mdb:metadataIdentifier>
<mdb:identificationInfo><srv:SV_ServiceIdentification>
<mri:citation><cit:CI_Citation><cit:title><gco:CharacterString>Map</gco:CharacterString></cit:title></cit:CI_Citation></mri:citation>
<mri:pointOfContact><cit:CI_Responsibility><cit:role><cit:CI_RoleCode codeListValue="custodian"/></cit:role><cit:party><cit:CI_Organisation><cit:name><gco:CharacterString>Lowland</gco:CharacterString></cit:name></cit:CI_Organisation></cit:party></cit:CI_Responsibility></mri:pointOfContact>
<srv:containsOperations><srv:SV_OperationMetadata><srv:connectPoint><cit:CI_OnlineResource><cit:linkage><gco:CharacterString>https://lowland.example/wms</gco:CharacterString></cit:linkage></cit:CI_OnlineResource></srv:connectPoint></srv:SV_OperationMetadata></srv:containsOperations>
<srv:operatesOn uuidref="0a0a0a0a-0000-4000-8000-000000000001"/>
</srv:SV_ServiceIdentification></mdb:identificationInfo>
</mdb:MD_Metadata>
